/**
 * Recognises append only files, so that a restore never takes their snapshot for the whole data. The commands after
 * the snapshot need a server to replay them; the refusal has the shell commands for that.
 */

import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ifThrown } from '../client/command.ts';
import { TribError } from '../core/errors.ts';
import { ifSystemError } from '../core/expected-errors.ts';
import { codeOf, reasonOf } from '../core/file-errors.ts';
import { limits } from '../core/limits.ts';
import { readLimited } from '../core/read-limited.ts';
import { joinText, say, type Text, verbatim } from '../core/text.ts';
import { RdbError } from '../protocol/rdb/errors.ts';
import { splitArgs } from '../protocol/resp/split-args.ts';
import { contentsOfFile, printCommand, readBytesAt } from './file-contents.ts';

export interface AppendOnly {
  /** Path without the endings of manifest and parts: "/data/appendonlydir/appendonly.aof". */
  readonly stem: string;
  /** Paths in the order in which a server loads them. */
  readonly parts: readonly string[];
  readonly hasManifest: boolean;
}

const partEnding = /\.(\d+)\.(?:base\.rdb|base\.aof|incr\.aof)$/;
const manifestEnding = /\.manifest$/;
/** The auxiliary fields of a snapshot are within this many bytes. */
const headBytes = 512;

export function stemOf(path: string): string {
  return path.replace(partEnding, '').replace(manifestEnding, '');
}

/**
 * None if `dir` is no folder. Other users' folders, such as lost+found, are passed over too, but not one that is named
 * like the folder of an append only file.
 */
async function namesIn(dir: string): Promise<string[]> {
  try {
    return await readdir(dir);
  } catch (error) {
    const isForeign = ['EACCES', 'EPERM'].includes(codeOf(error)) && !/appendonly|aof/i.test(basename(dir));
    if (isForeign || ['ENOTDIR', 'ENOENT', 'ELOOP'].includes(codeOf(error))) return [];
    throw new TribError(
      'failed',
      `Cannot read ${dir}, which may have an append only file: ${reasonOf(error)}.`,
      {
        hint: 'Make it readable, or copy the RDB file to another folder.',
      },
    );
  }
}

async function appendOnlyIn(dir: string): Promise<AppendOnly[]> {
  const names = await namesIn(dir);
  const paths = names
    .filter((name) => !name.startsWith('temp-') && (stemOf(name) !== name || name.endsWith('.aof')))
    .map((name) => join(dir, name));
  const found = await Promise.all(
    [...new Set(paths.map(stemOf))].map(async (stem) => {
      const hasManifest = paths.includes(`${stem}.manifest`);
      const parts = hasManifest ? await partsInManifest(`${stem}.manifest`) : [];
      if (parts.length > 0) return { stem, parts, hasManifest };
      const own = paths.filter((path) => stemOf(path) === stem && !manifestEnding.test(path));
      return { stem, parts: own.sort((a, b) => placeOf(a) - placeOf(b)), hasManifest: false };
    }),
  );
  return found.filter(({ parts }) => parts.length > 0);
}

/** Those in the data folder of a server, which has them in a subfolder since Redis 7.0. */
export async function appendOnlyOfServer(dir: string): Promise<AppendOnly[]> {
  const names = await namesIn(dir);
  const below = await Promise.all(names.map((name) => appendOnlyIn(join(dir, name))));
  return [...(await appendOnlyIn(dir)), ...below.flat().filter(({ stem, parts }) => parts.at(-1) !== stem)];
}

function placeOf(part: string): number {
  return part.endsWith('.incr.aof') ? Number(partEnding.exec(part)?.[1]) : 0;
}

/** Lines are "file NAME seq 1 type b", with b for the base, i for increments and h for files that were replaced. */
async function partsInManifest(manifest: string): Promise<string[]> {
  const bytes = await readLimited(manifest, limits.manifest).catch((error: unknown) => {
    throw new TribError('failed', `Cannot read ${manifest}: ${reasonOf(error)}.`);
  });
  const lines = bytes
    .latin1Slice()
    .split('\n')
    .map((line) => splitArgs(line) ?? []);
  const field = (words: readonly string[], name: string): string =>
    Buffer.from(words.find((_, at) => at % 2 === 1 && words[at - 1] === name) ?? '', 'latin1').toString();
  return ['b', 'i']
    .flatMap((type) => lines.filter((words) => field(words, 'type') === type))
    .map((words) => join(dirname(manifest), basename(field(words, 'file'))));
}

/**
 * The RDB file with all data of an append only file, which exists if nothing was written after its last rewrite.
 * Throws a TribError ("unsafe") otherwise.
 */
export async function wholeSnapshotOf({ stem, parts, hasManifest }: AppendOnly): Promise<string> {
  const [base = stem, ...increments] = parts;
  // Before Redis 7.0 it is one file. Its verification shows whether commands follow the snapshot.
  if (base === stem && increments.length === 0) return base;
  const [, ...others] = await Promise.all(parts.map((part) => stat(part).catch(failOnPart(part))));
  if (!hasManifest && (increments.length === 0 || placeOf(base) > 0))
    throw incomplete(`${base} is only a part of an append only file, and its manifest is missing.`);
  if (hasManifest && base.endsWith('.rdb') && others.every(({ size }) => size === 0)) return base;
  throw await needsReplay(stem, parts);
}

/** For `catch`. */
function failOnPart(part: string): (error: unknown) => never {
  return (error) => {
    throw incomplete(`Cannot read ${part}, a part of the append only file: ${reasonOf(error)}.`);
  };
}

function notRestored(message: string, remedy: Text): TribError {
  return new TribError('unsafe', message, { hint: say`Nothing was restored. ${remedy}` });
}

function incomplete(message: string): TribError {
  return notRestored(
    message,
    'Give the folder with all parts. If they are lost, copy the base file to dump.rdb in a new folder and restore that: it lacks the writes since the last rewrite.',
  );
}

export function beginsWithCommand(text: string): boolean {
  return /^(?:\*|#TS:)\d+\r\n/.test(text);
}

/** True if the file begins with a command, or with a snapshot that its server has marked as the start of such a file. */
export async function beginsAppendOnly(file: string): Promise<boolean> {
  // The verification reports files that cannot be read.
  const reading = readBytesAt(file, 0, headBytes).catch(ifThrown(RdbError, undefined));
  const head = (await reading.catch(ifSystemError(undefined)))?.latin1Slice() ?? '';
  const marks = ['\xfa\x08aof-base\xc0\x01', '\xfa\x0caof-preamble\xc0\x01'];
  return beginsWithCommand(head) || marks.some((mark) => head.includes(mark));
}

export async function needsReplay(stem: string, parts: readonly string[]): Promise<TribError> {
  const message = `${stem} is an append only file (AOF) with commands that only a server can replay.`;
  return notRestored(message, await howToConvert(parts));
}

export async function hasBoth(snapshot: string, { stem, parts }: AppendOnly): Promise<TribError> {
  return notRestored(
    `${snapshot} may lack writes that are in the append only file (AOF) ${stem}.`,
    say`To restore only the snapshot, name that file instead of its folder.\n${await howToConvert(parts)}`,
  );
}

/** Servers of all versions load the parts as one file. This one has no TCP port for clients and works on a copy. */
async function howToConvert(parts: readonly string[]): Promise<Text> {
  const needsSlots = (part: string) => deletesSlots(part).catch(failOnPart(part));
  const needsCluster = (await Promise.all(parts.map(needsSlots))).includes(true);
  const mode = needsCluster ? ' --cluster-enabled yes --bind 127.0.0.1 --cluster-port 29999' : '';
  return joinText([
    'To convert the AOF, run this with the server and modules that wrote it:',
    verbatim(
      `d=$(mktemp -d) && mkdir "$d/aof" && ${printCommand(parts)} > "$d/aof/appendonly.aof" && {`,
      `  redis-server --dir "$d/aof" --appendonly yes --port 0 --unixsocket "$d/s" --save ""${mode} &`,
      '  while sleep 1 && kill -0 $! && ! redis-cli -s "$d/s" save | grep -x OK; do :; done',
      '  kill $! && mv "$d/aof/dump.rdb" "$d"; }',
    ),
    'Then run: trib restore "$d/dump.rdb" HOST:PORT',
  ]);
}

const slotDeletion = /\r\n(?:TRIMSLOTS|CLUSTER\r\n\$9\r\nFLUSHSLOT)\r\n/i;

/**
 * True if the file has a command that deletes whole slots: TRIMSLOTS of Redis, or CLUSTER FLUSHSLOT of Valkey. Servers
 * log them after an atomic migration. They fail outside cluster mode, so the keys of these slots would return.
 */
async function deletesSlots(part: string): Promise<boolean> {
  let text = '';
  for await (const chunk of contentsOfFile(part)) {
    text = text.slice(-slotDeletion.source.length) + chunk.latin1Slice();
    if (slotDeletion.test(text)) return true;
  }
  return false;
}
