/** Names the real servers of the tests, and selects among them with TRIB_ENGINES. */
import early from '../../scripts/early-servers.json' with { type: 'json' };
import known from '../../scripts/servers.json' with { type: 'json' };

const titles = { ...known, ...early };

export type RealServer = keyof typeof titles;
export type TestEngine = 'bundled' | RealServer;

export const knownServers = Object.keys(known) as readonly RealServer[];
/** Early patch levels, which only a long run installs. */
export const earlyServers = Object.keys(early) as readonly RealServer[];

export function titleOf(engine: TestEngine): string {
  return engine === 'bundled' ? 'bundled nodes' : titles[engine];
}

/** Parses "all" or names with commas between them. A release is a name too: "redis-7.0" for "redis-server". */
export function parseEngines(text: string): readonly TestEngine[] {
  const engines = ['bundled', ...knownServers] as const;
  if (text === 'all') return engines;
  return text.split(',').map((name) => {
    const engine = engines.find((one) => [one, titleOf(one).toLowerCase().replace(' ', '-')].includes(name));
    if (engine !== undefined) return engine;
    throw new Error(
      `TRIB_ENGINES has the unknown engine "${name}". Use all, or some of ${engines.join(',')}.`,
    );
  });
}

/** Returns vitest's filters for the tests that use only these engines. A test without a server counts as "bundled". */
export function tagsFilterFor(selected: readonly TestEngine[]): string[] {
  const notOthers = knownServers.filter((server) => !selected.includes(server)).map((server) => `!${server}`);
  return selected.includes('bundled') ? notOthers : [...notOthers, selected.join(' || ')];
}

const selection = process.env['TRIB_ENGINES'];
/** Undefined without TRIB_ENGINES. */
export const selectedEngines = selection ? parseEngines(selection) : undefined;
