/** What the tests of data.*test.ts share. */

import { cpSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, onTestFinished } from 'vitest';
import { freePorts } from '../../../src/core/ports.ts';
import { systemRandom } from '../../../src/core/random.ts';
import { tempDir } from '../../helpers/data/temp-dirs.ts';
import { type Ran, run, trib } from '../../helpers/programs/run.ts';

// Version 0.1.0 wrote these files with ports from 15400, commit df28756 with ports from 15500 (15520 and 35520 for
// Sentinel), commit bbbe43d from 15600 and 15610, commit 12a10d6 from 15700 and 15710, commit 2688258 from 15800, 15810
// and 15820, commit d13d3cb9 from 15900, 15910, 15920 and 15930, commit bf9fffb from 16000 to 16050,
// commit f662c1ff from 16100 to 16140, commit 9111128d from 16200 to 16243, commit f991c033 from 16300 to
// 16380, commit 53d80c74 from 16400 to 16451, commit 2487431d from 16500 to 16532, commit cab21e81 from 16600 to 16621,
// and bus ports 10000 above. The tests open copies with free ports instead.
export const released = join(import.meta.dirname, '../../fixtures/released');
export const nodeCount = 6;

/** Output of digest.mjs for the data of the kept cluster, and for database 3 of the standalone server. */
export const clusterData = [
  '39 keys (hash 4, list 4, set 4, stream 2, string 22, zset 3) functions released:03e7530e',
  'sha256 f0fb1abe48ee05c1cf9a19626e907927b11609fc2e38982f341f547978084cf4',
].join(' ');

export let dir: string;
export let ports: number[];

export const at = (index: number): string => `127.0.0.1:${ports[index]}`;

function onFreePorts(text: string): string {
  return text.replaceAll(
    /\b([123])(540|55[02]|56[01]|57[01]|58[0-2]|59[0-3]|60[0-5]|6[12][0-4]|63[0-7]|638(?=0)|64[0-4]|65[0-3]|66[0-2])([0-5]|(?<=610)[6-8]|(?<=620)6|(?<=630)9|(?<=636)[67])\b/g,
    (_, kind, series, index) =>
      String(
        (ports[
          Number(index) +
            (kind === '3' ? 2 : 0) +
            (['560', '570', '580', '590'].includes(series) ? nodeCount : 0)
        ] ?? 0) + (kind === '2' ? 10_000 : 0),
      ),
  );
}

/** Copies a fixture and replaces the ports in its files. */
export function copyOf(name: string): string {
  const copy = join(dir, name);
  cpSync(join(released, name), copy, { recursive: true });
  for (const file of readdirSync(copy, { recursive: true, encoding: 'utf8' }))
    if (/\.(json|conf|yaml|evidence)$/.test(file)) rewrite(join(copy, file));
  return copy;
}

export function rewrite(file: string): void {
  writeFileSync(file, onFreePorts(readFileSync(file, 'utf8')));
}

/** Renames the folders of a kept cluster's nodes to their new ports. */
export function clusterIn(copy: string): string {
  // In two steps, because a free port may be the old port of another node.
  const names = readdirSync(copy);
  for (const name of names) renameSync(join(copy, name), join(copy, `${name}.old`));
  for (const name of names) renameSync(join(copy, `${name}.old`), join(copy, onFreePorts(name)));
  return copy;
}

export async function expectDone(words: readonly string[], env: Record<string, string> = {}): Promise<Ran> {
  const ran = await trib(words, { env });
  expect([words[0], ran.code, ran.stderr]).toEqual([words[0], 0, '']);
  return ran;
}

export async function output(words: readonly string[], env: Record<string, string> = {}): Promise<string> {
  const { code, stdout, stderr } = await trib(words, { env });
  expect(code, stdout + stderr).toBe(0);
  return stdout;
}

/** Returns the path of a document that the last release has printed in a test with the files of `release`. */
function recorded(release: string, document: string): string {
  return join(released, '2.0.0-cab21e81/documents', `with-${release.split('-')[0]}`, document);
}

/** Returns an assertion that `text` has every field of a recorded document. */
export function fieldsOf(release: string) {
  return async (document: string, text: string): Promise<void> => {
    writeFileSync(join(dir, document), text);
    const script = join(import.meta.dirname, 'compare-fields.mjs');
    const files = [recorded(release, document), join(dir, document)];
    expect(await run(process.execPath, [script, ...files]), document).toMatchObject({ code: 0, stdout: '' });
  };
}

/**
 * Returns a function that runs a command in the format of a recorded document, and compares fields.
 */
export function documentsOf(release: string) {
  return async (
    document: string,
    words: readonly string[],
    exitCode = 0,
    env: Record<string, string> = {},
  ): Promise<string> => {
    const { code, stdout, stderr } = await trib([...words, `--${document.split('.')[1]}`], { env });
    expect(code, stdout + stderr).toBe(exitCode);
    await fieldsOf(release)(document, stdout);
    return stdout;
  };
}

/**
 * Returns an assertion that `text` has the type of each metric of a recorded document, and each of its
 * series with any node and any value.
 */
export function metricsOf(release: string) {
  const seriesIn = (metrics: string): string[] =>
    metrics
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('# HELP'))
      .map((line) => (line.startsWith('#') ? line : line.replace(/ \S+$/, '')))
      .map((line) => line.replaceAll(/\b(node|id)="[^"]*"/g, '$1'));
  return (document: string, text: string): void => {
    const before = seriesIn(readFileSync(recorded(release, document), 'utf8'));
    expect(seriesIn(text)).toEqual(expect.arrayContaining(before));
  };
}

/** Returns a function that copies a plan of this release, and returns the arguments that apply it. */
export function plansOf(release: string) {
  return (plan: string): string[] => ['apply', join(copyOf(`${release}/plans`), `${plan}.json`), '--yes'];
}

/** Starts the copy of a kept cluster, and stops it after the test. */
export async function startKept(copy: string, env: Record<string, string> = {}): Promise<void> {
  const cluster = clusterIn(copy);
  onTestFinished(async () => void (await expectDone(['down', '--dir', cluster], env)));
  await expectDone(['up', '--dir', cluster, '--keep', '--detach'], env);
}

export async function digest(...words: (string | number)[]): Promise<string> {
  const script = join(import.meta.dirname, 'digest.mjs');
  return (await run(process.execPath, [script, ...words.map(String)])).stdout.trim();
}

export function useSetUp(): void {
  beforeEach(async () => {
    dir = tempDir();
    ports = await freePorts(nodeCount + 4, systemRandom);
  });
}
