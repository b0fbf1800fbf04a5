/** `trib profile`: names clusters, with their addresses and connection flags. */

import { relative, resolve, sep } from 'node:path';
import { string } from '@oclif/core/args';
import { boolean } from '@oclif/core/flags';
import { connectionFlags } from '../../cli/access/connection.ts';
import { findProfile } from '../../cli/access/seeds.ts';
import {
  kindOfSetting,
  proxyOf,
  type Settings,
  settingFlags,
  settingNames,
  settingsIn,
} from '../../cli/access/settings.ts';
import { BareCommand } from '../../cli/base-command.ts';
import { outputFlags, volumeFlags } from '../../cli/flags/shared.ts';
import { tlsOf } from '../../cli/flags/tls.ts';
import { changeProfiles, noSuchProfile, profileFile, readProfiles } from '../../cli/profiles/file.ts';
import { faultOf, type Profile, whyNameIsWrong, withHome } from '../../cli/profiles/parse.ts';
import { profileWord } from '../../cli/profiles/word.ts';
import type { Session } from '../../cli/session.ts';
import { refuseMore, wrongWords } from '../../cli/usage/words.ts';
import { marked, writeWarning } from '../../cli/views/marks.ts';
import { writeResult } from '../../cli/views/result.ts';
import { tableLines } from '../../cli/views/table.ts';
import { advice } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { homeFolder } from '../../core/home-folders.ts';
import { capital } from '../../core/sentence.ts';
import { say } from '../../core/text.ts';
import { chosenDatabase, formatAddress, parseEndpoints } from '../../protocol/text/addresses.ts';
import { zonesFlags, zonesIn } from '../topology/zones-flag.ts';

const { pass: _, askpass: __, ...ownFlags } = connectionFlags;

const actions = ['add', 'list', 'show', 'remove'];

export class ProfileCommand extends BareCommand {
  static override summary = 'Name a cluster with its connection flags, for use as @NAME.';
  static override description =
    '@NAME stands wherever the address of a cluster does. Flags beside it override those of the profile. @local is the cluster of "trib up". In PowerShell, which drops a bare @NAME, write +NAME.\n\nProfiles are in ~/.config/trib/profiles.yaml (XDG_CONFIG_HOME), which you may edit and commit. Under "profiles:", each name has "addresses" and connection flags without their dashes, such as "tls: true". Paths may begin with ~ or be relative to the file. The file never holds a password: use --pass-command or REDISCLI_AUTH.';
  static override usage = 'profile add NAME HOST:PORT... | list | show NAME | remove NAME';
  static override examples = [
    "<%= config.bin %> profile add prod 10.0.0.1:6379,10.0.0.2:6379 --tls --cacert ca.crt --user ops --pass-command 'pass show redis'",
    '<%= config.bin %> check @prod',
    '<%= config.bin %> profile list',
  ];
  static override strict = false;
  static override args = { action: string({ summary: 'What to do.', options: actions }) };
  static override flags = {
    replace: boolean({ summary: 'With add: overwrite the profile of that name.' }),
    ...zonesFlags,
    ...volumeFlags,
    ...outputFlags,
    ...ownFlags,
  };

  override async run(): Promise<void> {
    const { flags, words } = await this.read(ProfileCommand);
    // The settings among the flags belong to the profile: this command connects to no node.
    const { json, events, quiet } = flags;
    const session = await this.session({ json, events, quiet, 'no-color': flags['no-color'] });
    const [action = 'list', given, ...rest] = words;
    const settings = settingsIn(flags);
    const [needless] = [
      ...settingFlags(settings, 'cluster').map(({ name }) => name),
      ...(flags.replace ? ['--replace'] : []),
    ];
    if (action !== 'add' && needless !== undefined)
      throw new TribError('usage', `${needless} only works with trib profile add.`);
    if (action === 'list') {
      refuseMore(words.slice(1), ProfileCommand.usage);
      return list(await readProfiles((text) => writeWarning(text, session)), session);
    }
    if (given === undefined) throw wrongWords('Missing NAME, the name of the profile.', ProfileCommand.usage);
    const name = given.replace(/^[@+]/, '');
    if (action === 'add') return add(await profileOf(name, rest, settings), flags.replace, session);
    refuseMore(rest, ProfileCommand.usage);
    if (action === 'remove') return remove(name, session);
    show(await findProfile(name), session);
  }
}

/** Throws a TribError ("usage"), also for certificates and zones that cannot be read. */
async function profileOf(name: string, words: readonly string[], given: Settings): Promise<Profile> {
  const wrongName = whyNameIsWrong(name);
  if (wrongName !== undefined) throw wrongWords(`${capital(wrongName)}.`, ProfileCommand.usage);
  if (words.length === 0) throw wrongWords('Missing HOST:PORT, a node of the cluster.', ProfileCommand.usage);
  const addresses = parseEndpoints(words);
  const byUrl = addresses.some(({ tls }) => tls) && { tls: true };
  const profile = {
    name,
    addresses,
    database: chosenDatabase(words, undefined) || undefined,
    settings: { ...withPaths(given, (path) => resolve(withHome(path))), ...byUrl },
  };
  proxyOf('--proxy', given.proxy);
  await tlsOf(profile.settings);
  if (profile.settings.zones !== undefined) await zonesIn(profile.settings.zones);
  const [, fault] = faultOf(profile) ?? [];
  if (fault !== undefined) throw new TribError('usage', `${capital(fault)}.`);
  return profile;
}

function withPaths(settings: Settings, change: (path: string) => string): Settings {
  const paths = settingNames.filter((name) => kindOfSetting(name) === 'path' && settings[name] !== undefined);
  return { ...settings, ...Object.fromEntries(paths.map((name) => [name, change(String(settings[name]))])) };
}

/** With ~, the file also works for a colleague. */
function fromHome(path: string): string {
  const home = homeFolder();
  return home !== undefined && path.startsWith(home + sep) ? `~/${relative(home, path)}` : path;
}

function fieldsOf({ addresses, database, settings }: Profile): object {
  return { addresses: addresses.map(formatAddress), ...(database && { database }), ...settingsIn(settings) };
}

async function add(profile: Profile, replace: boolean, session: Session): Promise<void> {
  const { name } = profile;
  await changeProfiles((document, names) => {
    if (!replace && names.includes(name))
      throw new TribError(
        'usage',
        say`The profile "${name}" exists already. To overwrite it, add --replace.`,
      );
    const fields = document.createNode(
      fieldsOf({ ...profile, settings: withPaths(profile.settings, fromHome) }),
    );
    if (names.length > 0) document.setIn(['profiles', name], fields);
    else if (document.has('profiles')) document.set('profiles', document.createNode({ [name]: fields }));
    else document.contents = document.createNode({ profiles: { [name]: fields } });
  });
  if (session.mode !== 'human')
    return writeResult(session, 'profile', {
      ok: true,
      changed: true,
      file: profileFile(),
      name,
      ...fieldsOf(profile),
    });
  session.print(marked('done', `Saved @${name} in ${profileFile()}`, session));
  if (!session.isQuiet) session.print(say`To try it: ${advice`trib check ${profileWord(name)}`}`);
}

async function remove(name: string, session: Session): Promise<void> {
  await changeProfiles((document, names) => {
    if (!names.includes(name)) throw noSuchProfile(name, names);
    // YAML reads a name of digits as a number.
    if (!document.deleteIn(['profiles', name]) && !document.deleteIn(['profiles', Number(name)]))
      throw new TribError('failed', `Cannot remove @${name}. Edit ${profileFile()} instead.`);
  });
  if (session.mode !== 'human')
    writeResult(session, 'profile', { ok: true, changed: true, file: profileFile(), name });
  else session.print(marked('done', `Removed @${name}. Its cluster was not changed.`, session));
}

/** With --quiet only the names, for completion. */
function list(profiles: readonly Profile[], session: Session): void {
  const rows = profiles.map(({ name, addresses, settings }) => [
    session.isQuiet ? `@${name}` : profileWord(name),
    addresses.map(formatAddress).join(','),
    settings.user ?? '',
    settings.tls ? 'yes' : 'no',
  ]);
  if (session.mode !== 'human') {
    const all = profiles.map((profile) => ({ name: profile.name, ...fieldsOf(profile) }));
    writeResult(session, 'profile', { ok: true, file: profileFile(), profiles: all });
  } else if (session.isQuiet) session.write(rows.map(([name]) => `${name}\n`).join(''));
  else if (rows.length === 0)
    session.print(say`There are no profiles. To add one: ${advice`trib profile add NAME HOST:PORT`}`);
  else session.print(...tableLines({ head: ['profile', 'addresses', 'user', 'tls'], rows }));
}

function show(profile: Profile, session: Session): void {
  const fields = { name: profile.name, ...fieldsOf(profile) };
  if (session.mode !== 'human') writeResult(session, 'profile', { ok: true, ...fields });
  else session.print(...Object.entries(fields).map(([name, value]) => `${name}: ${value}`));
}
