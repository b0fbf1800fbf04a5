import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { files, folderOf, importsOf, library, nameOf, src } from './folders.ts';

const base = ['core', 'protocol', 'client'];
const administrator = [
  'cluster',
  'sentinel',
  'plan',
  'survey',
  'losses',
  'throttle',
  'events',
  'data-wait',
  'guards',
  'jobs',
  'context',
  'routines',
  'transfer',
  'backup',
  'move',
  'sync',
  'steps',
  'preflight',
  'engine',
  'local',
  'cli',
];
/** A folder imports only from those before it in one of these lines. ARCHITECTURE.md shows them. */
const orders = [
  [...base, ...administrator, 'operations', 'library', 'testing'],
  [...base, 'node', 'operations', 'testing'],
];

/** Folders without I/O, which must not import these modules of Node. */
const pureFolders = ['protocol', 'cluster', 'sentinel', 'plan'];
const pureFiles = /\/(?:operations|move)\/[^/]+\/plan[^/]*$|\/move\/protocol\.ts$/;
const ioModules =
  /^(?:node:)?(?:net|tls|fs|fs\/promises|child_process|http|https|dns|dgram|worker_threads|readline)$/;

/** The folders of src/node, each above those that it may import from. Files beside them may import from all. */
const nodeFolders = [
  'config',
  'keyspace',
  'commands',
  'clients',
  'scripting',
  'persistence',
  'replication',
  'cluster',
  'server',
  'sentinel',
];

function isPure(file: string): boolean {
  return pureFolders.includes(folderOf(file)) || pureFiles.test(`/src/${nameOf(file)}`);
}

/** The imports of project files that `isWrong` rejects. */
function wrongImports(
  files: readonly string[],
  isWrong: (file: string, target: string) => boolean,
): string[] {
  return files.flatMap((file) =>
    importsOf(file)
      .filter((specifier) => specifier.startsWith('.') && isWrong(file, resolve(dirname(file), specifier)))
      .map((specifier) => `${nameOf(file)} imports ${specifier}`),
  );
}

/** Imports of a higher folder of src/node, types included. */
function upwardImports(file: string): string[] {
  const nodeFolderOf = (path: string): string => nameOf(path, join(src, 'node')).split('/')[0] as string;
  const rankOf = (path: string): number => nodeFolders.indexOf(nodeFolderOf(path));
  const own = rankOf(file);
  if (own < 0) return [];
  return importsOf(file)
    .filter((specifier) => specifier.startsWith('.'))
    .map((specifier) => resolve(dirname(file), specifier))
    .filter((target) => target.startsWith(join(src, 'node/')))
    .filter((target) => rankOf(target) < 0 || rankOf(target) > own)
    .map((target) => `${nameOf(file)} imports ${nameOf(target)}`);
}

describe('imports', () => {
  it('are read from the source tree', () => {
    expect(files.length).toBeGreaterThan(10);
  });

  it('only point downwards', () => {
    const isUpward = (file: string, target: string): boolean =>
      !orders.some((order) => order.slice(0, order.indexOf(folderOf(file)) + 1).includes(folderOf(target)));
    const inFolders = files.filter((file) => dirname(file) !== src);
    expect(wrongImports(inFolders, isUpward), 'See "Folders of src/" in ARCHITECTURE.md').toEqual([]);
  });

  it('follow the order that ARCHITECTURE.md shows', () => {
    const page = readFileSync(join(src, '../ARCHITECTURE.md'), 'utf8').replace(/\s+/g, ' ');
    for (const order of orders) expect(page).toContain(order.join(' < '));
  });

  it('go from the recovery of a move to its observers, and from there to its journal', () => {
    const rankOf = (file: string): number =>
      ['journal', 'observe', 'recovery'].findIndex((name) => nameOf(file).startsWith(`move/${name}/`));
    expect(wrongImports(files, (file, target) => rankOf(file) >= 0 && rankOf(target) > rankOf(file))).toEqual(
      [],
    );
  });

  it('go from the words for a loss to its judge, and from there to its evidence, and reach no I/O', () => {
    const rankOf = (file: string): number =>
      ['evidence', 'judge', 'words'].findIndex((name) => nameOf(file).startsWith(`losses/${name}/`));
    const ofLosses = files.filter((file) => folderOf(file) === 'losses');
    expect(wrongImports(ofLosses, (file, target) => rankOf(target) > rankOf(file))).toEqual([]);
    expect(
      ofLosses.filter((file) => /\b(?:async|await|Promise)\b|'node:/.test(readFileSync(file, 'utf8'))),
    ).toEqual([]);
  });

  it('keep planners pure', () => {
    const pure = files.filter(isPure);
    expect(wrongImports(pure, (_, target) => !isPure(target) && folderOf(target) !== 'core')).toEqual([]);
    expect(pure.filter((file) => importsOf(file).some((specifier) => ioModules.test(specifier)))).toEqual([]);
  });

  it('leave bare addresses to discovery', () => {
    const dialing = files.filter((file) =>
      /\.whoeverIsAt\(|new NodeClient\(/.test(readFileSync(file, 'utf8')),
    );
    expect(dialing.map((file) => nameOf(file)).sort(), 'Use pool.at(node)').toEqual([
      'client/node-client.ts',
      'client/pool.ts',
      // Only for SCRIPT KILL.
      'operations/call/run.ts',
      'operations/check/twins.ts',
      'survey/addresses.ts',
      'survey/ask-node.ts',
      'survey/sentinels.ts',
      'survey/unannounced.ts',
      'testing/node.ts',
    ]);
  });

  it('leave plain connections to core/network.ts', () => {
    const opening = files.filter((file) =>
      /import \{[^}]*\b(?:connect|createConnection|createServer)\b[^}]*\} from 'node:net'/.test(
        readFileSync(file, 'utf8'),
      ),
    );
    expect(
      opening.map((file) => nameOf(file)),
      'Use systemNetwork',
    ).toEqual(['core/network.ts']);
  });

  it('keep the library, and the run.ts of each operation, free of the terminal', () => {
    expect(wrongImports([...library], (_, target) => folderOf(target) === 'cli')).toEqual([]);
  });

  it('a folder of the node uses only those below it', () => {
    const folders = readdirSync(join(src, 'node'), { withFileTypes: true }).filter((entry) =>
      entry.isDirectory(),
    );
    expect(folders.map(({ name }) => name).sort()).toEqual([...nodeFolders].sort());
    const hint = 'Declare an interface for what the folder needs, as commands/node.ts does';
    expect(files.flatMap(upwardImports), hint).toEqual([]);
  });
});
