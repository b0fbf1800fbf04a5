/** Reads and changes the file of profiles. A change keeps its comments, its line ends, and a link that leads to it. */
import { chmodSync, existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Document } from 'yaml';
import { advice } from '../../core/advice.ts';
import { systemClock } from '../../core/clock.ts';
import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { makeFolder } from '../../core/make-folder.ts';
import { replaceFile } from '../../core/replace-file.ts';
import { suggestionFor } from '../../core/suggest.ts';
import { withLock } from '../../local/lock.ts';
import { folderOfTrib } from '../home-folders.ts';
import { readNamedFile } from '../named-file.ts';
import { readYaml } from '../yaml-file.ts';
import { type Profile, profileFormat, profilesIn } from './parse.ts';

/** Throws a TribError ("usage") for a user without a home folder. */
export function profileFile(): string {
  const folder = folderOfTrib('XDG_CONFIG_HOME');
  if (folder === undefined)
    throw new TribError('usage', 'Profiles need a folder: set HOME or XDG_CONFIG_HOME.');
  return join(folder, 'profiles.yaml');
}

async function load(): Promise<{
  readonly path: string;
  readonly profiles: Profile[];
  readonly document: Document;
}> {
  const name = profileFile();
  const exists = existsSync(name);
  const path = exists ? realpathSync(name) : name;
  return readYaml(exists ? await readNamedFile(name) : '', name, profileFormat, (file) => ({
    path,
    profiles: profilesIn(file, dirname(path)),
    document: file.document,
  }));
}

/** Throws a TribError ("usage") if the file is wrong. */
export async function readProfiles(): Promise<Profile[]> {
  return (await load()).profiles;
}

/** Throws a TribError ("usage") if there is none of that name. */
export function profileNamed(profiles: readonly Profile[], name: string): Profile {
  const found = profiles.find((profile) => profile.name === name);
  if (found !== undefined) return found;
  const names = profiles.map((profile) => profile.name);
  const meant = suggestionFor(name, [...names, 'local']);
  throw new TribError('usage', `There is no profile "${name}" in ${profileFile()}.`, {
    hint: [
      ...(meant === undefined ? [] : [`Did you mean @${meant}?`]),
      names.length === 0
        ? `To add it: ${advice`trib profile add ${name} HOST:PORT`}`
        : `Profiles: ${names.map((each) => `@${each}`).join(', ')}.`,
    ].join('\n'),
  });
}

/** `change` edits the document, or throws. Throws a TribError. */
export async function changeProfiles(
  change: (document: Document, profiles: readonly Profile[]) => void,
): Promise<void> {
  const folder = dirname(profileFile());
  writing(() => makeFolder(folder));
  await withLock(folder, systemClock, async () => {
    const { path, profiles, document } = await load();
    change(document, profiles);
    writing(() => write(path, textOf(document)));
  });
}

function textOf(document: Document): string {
  try {
    return document.toString({ lineWidth: 0, flowCollectionPadding: false });
  } catch (cause) {
    throw new TribError(
      'failed',
      `Another profile refers to this one with an alias (*). Edit ${profileFile()} instead.`,
      { cause },
    );
  }
}

function write(path: string, text: string): void {
  const before = existsSync(path)
    ? { text: readFileSync(path, 'utf8'), mode: statSync(path).mode }
    : undefined;
  const lines = before?.text.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text;
  replaceFile(
    path,
    Buffer.from(before?.text.startsWith('\ufeff') ? `\ufeff${lines}` : lines),
    `${process.pid}.part`,
  );
  if (before !== undefined) chmodSync(path, before.mode);
}

function writing(work: () => unknown): void {
  try {
    work();
  } catch (error) {
    if (error instanceof TribError) throw error;
    throw new TribError('failed', `Cannot write ${profileFile()}: ${reasonOf(error)}.`);
  }
}
