/** Runs one row of the table, and verifies that it has harmed no server, no key and no application. */
import { expect } from 'vitest';
import { alarmsIn } from '../../helpers/clients/ordinary.ts';
import { compareCopies } from '../../helpers/data/copies.ts';
import { ownerPorts } from '../../helpers/data/dataset.ts';
import { trib } from '../../helpers/programs/run.ts';
import { isRedis6 } from '../../helpers/servers/engines.ts';
import { asAdministrator } from './administrator.ts';
import type { Use } from './commands.ts';
import { expectNoCrashIn, runIdsOf, untilReplicated } from './health.ts';
import type { Keys, Site } from './site.ts';

/** An exit code, with a text that the output must have. */
export type Exit = number | readonly [number, RegExp];

export interface Row {
  /** The command, then what distinguishes the row. */
  readonly name: string;
  readonly use: (site: Site) => Use | Promise<Use>;
  /** A function if it depends on the release, and returns several if each is right. */
  readonly exit: Exit | ((site: Site) => readonly Exit[]);
  /** `use` itself writes or deletes keys. Without this, the command must undo what `use` does to keys. */
  readonly writesKeys?: boolean;
  /** What exit code 0 changes. All other keys must stay as they are. */
  readonly changes?: (before: Keys, site: Site) => Partial<Keys>;
  /** Returns true if the command must not warn, retry or refuse. */
  readonly isCalm?: (site: Site) => boolean;
  readonly withoutConsumers?: boolean;
  /** After exit code 0, the cluster refuses writes. */
  readonly locks?: boolean;
  /** Returns the ports of the servers that the command restarts. */
  readonly restarts?: (site: Site) => readonly number[];
}

/** MIGRATE sends the remaining time to live, so an expiry moves by the transfer time. */
const driftMs = 5000;

/** `keys`: what the last row has left. Returns what this one leaves. */
export async function runRow(site: Site, row: Row, keys: Keys): Promise<Keys> {
  const runIds = await runIdsOf(site.ports);
  await site.connect(row.withoutConsumers !== true);
  for (const application of site.applications.values())
    application.outlastsClusterDown = mayBeDown(site, row);
  await site.leaveExpiredKeys();
  const { words, afterSuccess } = await row.use(site);
  expect(words[0]).toBe(commandOf(row));
  const before = row.writesKeys === true ? await site.keys() : keys;
  if (row.writesKeys === true) await site.leaveExpiredKeys();

  const line = site.hasAdministrator ? asAdministrator(row.name, words) : { words, env: {} };
  const ran = await (site.network?.trib(words) ?? trib(line.words, { env: line.env }));
  const output = `trib ${words.join(' ')}\n${ran.stdout.slice(-3000)}${ran.stderr}`;

  const restarted = row.restarts?.(site) ?? [];
  const runIdsAfter = await runIdsOf(site.ports);
  expectNoCrashIn(site.logs);
  const changed = site.ports.filter((port) => runIdsAfter[port] !== runIds[port]);
  expect(changed, `The servers that are down or have restarted after ${output}`).toEqual(restarted);

  const exits = typeof row.exit === 'function' ? row.exit(site) : [row.exit];
  const expected = exits.map((exit) => (typeof exit === 'number' ? ([exit, /^/] as const) : exit));
  const [, text] = expected.find(([code]) => code === ran.code) ?? [];
  const codes = expected.map(([code]) => code).join(' or ');
  if (text === undefined) expect.fail(`Exit code ${ran.code} instead of ${codes}: ${output}`);
  expect(ran.stdout + ran.stderr).toMatch(text);
  const succeeded = ran.code === 0;
  if (row.isCalm?.(site) === true) expect(alarmsIn(ran.stdout + ran.stderr), output).toEqual([]);
  if (succeeded) await afterSuccess(ran);
  site.isLocked = succeeded && row.locks === true;

  const owners = await ownerPorts(site.portOf(0));
  site.disconnect((port, slot) => restarted.includes(port) || owners[slot] !== port);
  if (!site.isLocked)
    await Promise.all([...site.applications.values()].map((application) => application.expectServed()));

  const right = { ...before, ...(succeeded && row.changes?.(before, site)) };
  const after = await site.keys();
  for (const place of ['cluster', 'second', 'outside'] as const)
    expect(
      compareCopies(right[place], after[place], driftMs),
      `The keys of "${place}" after ${output}`,
    ).toEqual([]);
  await untilReplicated(site.live.ports);
  return after;
}

/**
 * Redis 6 itself can be down for a moment at any CLUSTER FAILOVER. So can 6.0 if a master hears that it has lost its
 * last slot before trib has told the other nodes. See docs/reference/server-bugs.md.
 */
function mayBeDown({ engine }: Site, row: Row): boolean {
  if (engine === 'redis-6' && ['scale', 'drain', 'del-node --drain'].includes(row.name)) return true;
  return isRedis6(engine) && ['failover', 'replace-node', 'restart'].includes(commandOf(row));
}

export const commandOf = ({ name }: Row): string => name.split(/[ ,]/, 1).join();
