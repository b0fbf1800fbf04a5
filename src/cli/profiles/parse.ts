/** Parses the file of profiles (docs/connect.md). Errors name the line, and never repeat a password. */
import { join, resolve } from 'node:path';
import { parseDuration } from '../../core/duration.ts';
import { homeFolder } from '../../core/home-folders.ts';
import { type Endpoint, parseEndpoints } from '../../protocol/text/addresses.ts';
import { kindOfSetting, proxyOf, type Settings, settingNames } from '../access/settings.ts';
import type { Field, YamlFile, YamlFormat } from '../files/yaml-file.ts';
import { whyTlsIsWrong } from '../flags/tls.ts';

export interface Profile {
  readonly name: string;
  readonly addresses: readonly Endpoint[];
  /** Paths are absolute. */
  readonly settings: Settings;
  /** Above 0. It counts as the database in a URL does. */
  readonly database?: number | undefined;
}

const profileFields = ['addresses', 'database', ...settingNames];
const passwordFields = ['pass', 'password'];
const usePassCommand = 'use pass-command, a command that prints it';

export const profileFormat: YamlFormat = {
  kind: 'a file of profiles',
  hint: 'For the format, see: trib help profile',
};

/** A clause, or undefined if the name is allowed. */
export function whyNameIsWrong(name: string): string | undefined {
  if (name === 'local') return 'the name "local" is reserved for the cluster of trib up';
  return /^[a-z\d][\w.-]*$/i.test(name)
    ? undefined
    : 'the name of a profile has only letters, digits, "-", "_" and ".", and begins with a letter or digit';
}

/** The field that is wrong with a clause, or undefined if the profile can be used. */
export function faultOf({ addresses, settings }: Profile): readonly [string, string] | undefined {
  if (addresses.length === 0) return ['addresses', 'a profile needs at least one address'];
  if (addresses.some(({ credentials }) => credentials !== undefined))
    return [
      'addresses',
      `a profile never holds a password; remove it from the address and ${usePassCommand}`,
    ];
  if (/^\s*(?:echo|printf)\s[^$`|<]*$/.test(settings['pass-command'] ?? ''))
    return ['pass-command', 'a profile never holds a password, so its command must read it from elsewhere'];
  if (settings.proxy?.includes('@'))
    return ['proxy', 'a profile never holds the login of a proxy; give it with --proxy'];
  const wrongTls = whyTlsIsWrong(settings, '');
  return wrongTls === undefined ? undefined : ['tls', wrongTls];
}

/** The profiles by name, not yet parsed, so that a faulty one blocks only itself. Throws a TribError ("usage"). */
export function profilesIn(file: YamlFile): ReadonlyMap<string, Field> {
  const isEmpty = (value: unknown): boolean =>
    value === null || (file.yaml.isScalar(value) && value.value === null);
  if (isEmpty(file.document.contents)) return new Map();
  const list = file.fields(file.document.contents, ['profiles'], 'the file').values.get('profiles');
  if (list === undefined || isEmpty(list.value)) return new Map();
  return file.fields(list.value, undefined, '"profiles"', list.at).values;
}

/** Relative paths begin in `folder`. Throws a TribError ("usage"). */
export function profileAt(file: YamlFile, { name, at, value }: Field, folder: string): Profile {
  const wrongName = whyNameIsWrong(name);
  if (wrongName !== undefined) throw file.wrong(at, wrongName);
  const what = `the profile "${name}"`;
  const password = [...file.fields(value, undefined, what, at).values.values()].find((field) =>
    passwordFields.includes(field.name),
  );
  if (password !== undefined)
    throw file.wrong(password.at, `a profile never holds a password; ${usePassCommand}`);
  const { values } = file.fields(value, profileFields, what, at);
  const listed = values.get('addresses');
  const addresses = listed === undefined ? [] : addressesAt(file, listed);
  const entries = settingNames.flatMap((setting) => {
    const field = values.get(setting);
    return field === undefined ? [] : [[setting, settingAt(file, field, setting, folder)]];
  });
  const byUrl = addresses.some(({ tls }) => tls) && { tls: true };
  const database = databaseAt(file, values.get('database'));
  const profile = {
    name,
    addresses,
    ...(database && { database }),
    settings: { ...Object.fromEntries(entries), ...byUrl },
  };
  const [field, fault] = faultOf(profile) ?? [];
  if (fault !== undefined) throw file.wrong(values.get(field ?? '')?.at ?? at, fault);
  return profile;
}

function databaseAt(file: YamlFile, field: Field | undefined): number | undefined {
  if (field === undefined) return undefined;
  const text = file.text(field);
  if (!/^\d{1,9}$/.test(text)) throw file.wrong(field.at, '"database" must be a number, such as 1');
  return Number(text);
}

function addressesAt(file: YamlFile, field: Field): Endpoint[] {
  const list = file.resolved(field.value);
  return (file.yaml.isSeq(list) ? list.items : [list]).flatMap((value) => {
    const at = file.startOf(value, field.at);
    const text = file.text({ ...field, at, value });
    return file.parsedAt(at, () => parseEndpoints([text]));
  });
}

function settingAt(
  file: YamlFile,
  field: Field,
  name: keyof Settings,
  folder: string,
): Settings[keyof Settings] {
  const kind = kindOfSetting(name);
  if (kind === 'switch') {
    const word = String(file.scalar(field)).toLowerCase();
    if (/^(?:true|yes|false|no)$/.test(word)) return word === 'true' || word === 'yes';
    throw file.wrong(field.at, `"${name}" must be true or false`);
  }
  const text = file.text(field);
  if (name === 'proxy') file.parsedAt(field.at, () => proxyOf('"proxy"', text));
  if (kind === 'text') return text;
  if (kind === 'path') return resolve(folder, withHome(text));
  const ms = parseDuration(text, 's');
  if (ms === undefined || ms > 86_400_000)
    throw file.wrong(field.at, `"${name}" must be a duration of at most a day, such as 5s`);
  return ms / 1000;
}

/** Expands ~ as a shell does. */
export function withHome(path: string): string {
  return /^~(?:[/\\]|$)/.test(path) ? join(homeFolder() ?? '~', path.slice(1)) : path;
}
