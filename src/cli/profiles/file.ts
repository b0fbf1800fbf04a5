/** Reads and changes the file of profiles. A change keeps its comments, its line ends, and a link that leads to it. */

import { chmodSync, existsSync, mkdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Document } from 'yaml';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { reasonOf } from '../../core/file-errors.ts';
import { folderOfTrib } from '../../core/home-folders.ts';
import { limits } from '../../core/limits.ts';
import { replaceFile } from '../../core/replace-file.ts';
import { foreign, quotedInput } from '../../core/secrets.ts';
import { suggestionFor } from '../../core/suggest.ts';
import { joinText, say, type Text } from '../../core/text.ts';
import { withLock } from '../../local/lock.ts';
import { readNamedFile } from '../files/named-file.ts';
import { readYaml, type YamlFile } from '../files/yaml-file.ts';
import { type Profile, profileAt, profileFormat, profilesIn } from './parse.ts';
import { profileWord } from './word.ts';

/** Throws a TribError ("usage") for a user without a home folder. */
export function profileFile(): string {
  const folder = folderOfTrib('XDG_CONFIG_HOME');
  if (folder === undefined)
    throw new TribError('usage', 'Profiles need a folder: set HOME or XDG_CONFIG_HOME.');
  return join(folder, 'profiles.yaml');
}

async function load<Result>(interpret: (file: YamlFile, path: string) => Result): Promise<Result> {
  const name = profileFile();
  const exists = existsSync(name);
  const path = exists ? realpathSync(name) : name;
  const text = exists ? await readNamedFile(name, { limit: limits.profiles }) : '';
  return readYaml(text, name, profileFormat, (file) => interpret(file, path));
}

/** Leaves out faulty profiles, with a warning. Throws a TribError ("usage") if the file as a whole is wrong. */
export function readProfiles(warn: (text: Text) => void): Promise<Profile[]> {
  return load((file, path) =>
    [...profilesIn(file).values()].flatMap((field) => {
      try {
        return profileAt(file, field, dirname(path));
      } catch (error) {
        if (!(error instanceof TribError)) throw error;
        warn(say`@${field.name} cannot be used: ${error.text}`);
        return [];
      }
    }),
  );
}

/** Throws a TribError ("usage") if the profile is missing or faulty. */
export function readProfile(name: string): Promise<Profile> {
  return load((file, path) => {
    const fields = profilesIn(file);
    const field = fields.get(name);
    if (field === undefined) throw noSuchProfile(name, [...fields.keys()]);
    return profileAt(file, field, dirname(path));
  });
}

export function noSuchProfile(name: string, names: readonly string[]): TribError {
  const meant = suggestionFor(name, [...names, 'local']);
  return new TribError('usage', `There is no profile ${quotedInput(name)} in ${profileFile()}.`, {
    hint: joinText([
      ...(meant === undefined ? [] : [`Did you mean ${profileWord(meant)}?`]),
      names.length === 0
        ? say`To add it: ${advice`trib profile add ${foreign(name) === name ? name : 'NAME'} HOST:PORT`}`
        : `Profiles: ${names.map(profileWord).join(', ')}.`,
    ]),
  });
}

/** `change` edits the document, or throws. Throws a TribError. */
export async function changeProfiles(
  change: (document: Document, names: readonly string[]) => void,
): Promise<void> {
  const folder = dirname(profileFile());
  writing(() => mkdirSync(folder, { recursive: true, mode: 0o700 }));
  await withLock(folder, async () => {
    const { file, path } = await load((file, path) => ({ file, path }));
    change(file.document, [...profilesIn(file).keys()]);
    writing(() => write(path, textOf(file.document)));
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
  replaceFile(path, before?.text.startsWith('\ufeff') ? `\ufeff${lines}` : lines, {
    mode: before?.mode ?? 0o644,
  });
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
