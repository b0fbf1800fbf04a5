/**
 * Checks users' permissions and logs refused commands.
 * Source: Redis acl.c.
 */

import { resolve } from 'node:path';
import { limits } from '../../../core/limits.ts';
import { readLimitedSync } from '../../../core/read-limited.ts';
import { replaceFile } from '../../../core/replace-file.ts';
import type { Command, CommandTable } from '../../commands/table/table.ts';
import { systemErrorText, toPath } from '../../config/special.ts';
import type { Client } from '../client.ts';
import { describeClient } from '../connections/describe.ts';
import type { ClientsNode } from '../node.ts';
import { CommandIndex } from './command-index.ts';
import { userLine } from './describe.ts';
import { AclLog, type AclLogEvent } from './log.ts';
import { refusalOfNewer } from './newer-rules.ts';
import { refusalInExecText, refusalInScriptText, refusalText } from './refusals.ts';
import { applyRule, mergeSelectors, type RuleSettings } from './rules.ts';
import type { Denial } from './selector.ts';
import { User } from './user.ts';
import {
  loadConfiguredUser,
  makeDefaultUser,
  makeUnrestricted,
  readAclFile,
  UserTable,
} from './user-table.ts';

export class Acl {
  /** The user of new connections. */
  readonly defaultUser: User;
  /** Runs the replication stream. Has every permission and is in no list. */
  readonly superuser: User;
  readonly log: AclLog;
  readonly #parts: ClientsNode;
  readonly #commands: CommandIndex;
  readonly #isNewer: boolean;
  #users = new UserTable();

  constructor(parts: ClientsNode, commands: CommandTable) {
    this.#parts = parts;
    this.#isNewer = commands.answersAs('7.2.0');
    this.#commands = new CommandIndex(commands.rows, this.#isNewer);
    const { config } = parts;
    this.defaultUser = makeDefaultUser(this.#settings());
    this.superuser = makeUnrestricted('(superuser)', this.#settings());
    this.#users.add(this.defaultUser);
    this.log = new AclLog(() => config.number('acllog-max-len'));
    this.#applyRequirepass();
    config.onChange('requirepass', () => this.#applyRequirepass());
  }

  #settings(): RuleSettings {
    const { config, log } = this.#parts;
    return {
      commands: this.#commands,
      allChannels: config.text('acl-pubsub-default') === 'allchannels',
      warn: (message) => log('warning', message),
    };
  }

  /** requirepass sets the default user's only password. */
  #applyRequirepass(): void {
    const password = this.#parts.config.text('requirepass');
    const rules = password === '' ? ['resetpass', 'nopass'] : ['resetpass', `>${password}`];
    for (const rule of rules) applyRule(this.defaultUser, rule, this.#settings());
  }

  /** Loads the users of redis.conf or of the ACL file at startup. Returns the error to log if they are invalid. */
  loadAtStartup(configured: readonly (readonly string[])[]): string | undefined {
    const { config, log } = this.#parts;
    const hasFile = config.text('aclfile') !== '';
    if (hasFile && configured.length > 0)
      return (
        'Configuring Redis with users defined in redis.conf and at the same setting an ACL file path is invalid. ' +
        'This setup is very likely to lead to configuration errors and security holes, please define either an ACL ' +
        'file or declare users directly in your redis.conf, but not both.'
      );
    for (const words of configured) {
      const user = loadConfiguredUser(this.#users, words, this.#settings());
      if (typeof user === 'string') {
        log('warning', user);
        return 'Critical error while loading ACLs. Exiting.';
      }
      if (!user.enabled)
        log(
          'notice',
          `The user '${user.name}' is disabled (there is no 'on' modifier in the user description). Make sure this is not a configuration error.`,
        );
    }
    const errors = hasFile ? this.load(undefined) : undefined;
    return errors === undefined ? undefined : `Aborting Redis startup because of ACL errors: ${errors}`;
  }

  /** True if new connections must authenticate first. */
  get requiresAuth(): boolean {
    return !this.defaultUser.nopass || !this.defaultUser.enabled;
  }

  /** Logs the client in as the default user. */
  logInAsDefault(client: Client): void {
    client.user = this.defaultUser;
    client.authenticated = !this.requiresAuth;
  }

  /** Authenticates the client, or logs the failure. `word`: the command that carried the password. */
  authenticate(client: Client, name: string, password: string, word: string): boolean {
    const user = this.#users.get(name);
    if (user?.accepts(password)) {
      client.user = user;
      client.authenticated = true;
      return true;
    }
    this.#logDenial(client, { reason: 'auth', context: contextOf(client), object: word, username: name });
    return false;
  }

  user(name: string): User | undefined {
    return this.#users.get(name);
  }

  /** Sorted by name. */
  users(): readonly User[] {
    return this.#users.all();
  }

  /** Lines of the ACL file. */
  lines(): string[] {
    return this.users().map(userLine);
  }

  /** Lines for redis.conf: none if there is an ACL file. */
  configLines(): string[] {
    return this.#parts.config.text('aclfile') === '' ? this.lines() : [];
  }

  /** Checks a command, and logs a refusal. Returns its error text with the code. Skip it for unrestricted users. */
  refusal(client: Client, command: Command, argv: readonly string[]): string | undefined {
    const denial = this.#denial(client, command, argv, contextOf(client));
    return denial && refusalText(denial, command, client.user.name, this.#isNewer);
  }

  /** Checks a queued command again when EXEC runs it. */
  refusalInExec(client: Client, command: Command, argv: readonly string[]): string | undefined {
    const denial = this.#denial(client, command, argv, 'multi');
    return denial && refusalInExecText(denial);
  }

  /** Checks a command that a script calls. Returns the error text without a code. */
  refusalInScript(client: Client, command: Command, argv: readonly string[]): string | undefined {
    const denial = this.#denial(client, command, argv, 'lua');
    return denial && refusalInScriptText(denial, command, client.user.name, this.#isNewer);
  }

  #denial(
    client: Client,
    command: Command,
    argv: readonly string[],
    context: AclLogEvent['context'],
  ): Denial | undefined {
    const denial = client.user.denial(command, argv);
    if (denial !== undefined) {
      const { reason, index } = denial;
      const object = reason === 'command' ? command.fullName : (argv[index] as string);
      this.#logDenial(client, { reason, context, object, username: client.user.name });
    }
    return denial;
  }

  #logDenial(client: Client, refused: Omit<AclLogEvent, 'clientInfo'>): void {
    const { clock, stats } = this.#parts;
    const nowMs = clock.nowMs();
    stats.accessDenied[refused.reason]++;
    this.log.add({ ...refused, clientInfo: describeClient(client, nowMs, this.#parts.commands) }, nowMs);
  }

  /** ACL SETUSER: applies all rules or none. Returns an error text without a code if a rule is invalid. */
  setUser(name: string, words: readonly string[], caller: Client): string | undefined {
    const merged = mergeSelectors(words);
    if ('unmatched' in merged)
      return `Unmatched parenthesis in acl selector starting at '${merged.unmatched}'.`;
    const { commands, config } = this.#parts;
    // Redis 6 gives new users all channels. Those of files get none, or a rule "&news" would stop the start.
    const isOpen =
      !commands.has('6.2.0') || (!commands.has('7.0.0') && !config.wasGiven('acl-pubsub-default'));
    const settings = { ...this.#settings(), ...(isOpen && { allChannels: true }) };
    const draft = new User(name, settings.commands, settings.allChannels);
    const known = this.#users.get(name);
    if (known !== undefined) draft.assign(known);
    for (const rule of merged.rules) {
      const newer = caller.kind === 'master' ? undefined : refusalOfNewer(rule, commands);
      const refusal = newer ?? applyRule(draft, rule, settings);
      if (refusal !== undefined) return `Error in ACL SETUSER modifier '${rule}': ${refusal}`;
    }
    draft.updateUnrestricted();
    if (known === undefined) this.#users.add(draft);
    else {
      this.#disconnectSubscribers(known, draft, caller);
      known.assign(draft);
    }
    return undefined;
  }

  /**
   * Disconnects subscribers of channels that the user no longer has access to.
   * Source: ACLKillPubsubClientsIfNeeded.
   */
  #disconnectSubscribers(user: User, changed: User, caller: Client | undefined): void {
    const allowed = (name: string, isPattern: boolean): boolean =>
      changed.selectors.some((selector) => selector.allowsChannel(name, isPattern));
    for (const client of this.#clientsOf(user)) {
      const { subscriptions } = client;
      if (subscriptions === undefined || client.kind !== 'pubsub') continue;
      const { channel, pattern, shard } = subscriptions;
      if (
        [...pattern].some((name) => !allowed(name, true)) ||
        [...channel, ...shard].some((name) => !allowed(name, false))
      )
        disconnect(client, caller);
    }
  }

  /** Disconnects their clients and returns the number of deleted users. The default user cannot be deleted. */
  deleteUsers(names: readonly string[], caller: Client): number {
    let count = 0;
    for (const name of names) {
      const user = this.#users.get(name);
      if (user === undefined) continue;
      this.#users.delete(name);
      this.#disconnectClients(user, caller);
      count++;
    }
    return count;
  }

  #disconnectClients(user: User, caller: Client | undefined): void {
    for (const client of this.#clientsOf(user)) {
      // A command that still runs continues as an unauthenticated client.
      client.user = this.defaultUser;
      client.authenticated = false;
      disconnect(client, caller);
    }
  }

  #clientsOf(user: User): Client[] {
    return [...this.#parts.clients.all()].filter((client) => client.user === user);
  }

  get #path(): string {
    const { config } = this.#parts;
    return resolve(toPath(config.text('dir')), toPath(config.text('aclfile')));
  }

  /** ACL LOAD: replaces all users by those of the file. Returns the errors in it, if any. */
  load(caller: Client | undefined): string | undefined {
    const filename = this.#parts.config.text('aclfile');
    let text: string;
    try {
      text = readLimitedSync(this.#path, limits.nodeFile).latin1Slice();
    } catch (reason) {
      return `Error loading ACLs, opening file '${filename}': ${systemErrorText(reason)}`;
    }
    const table = readAclFile(text, filename, this.#settings());
    if (typeof table === 'string')
      return `${table}WARNING: ACL errors detected, no change to the previously active ACL rules was performed`;
    const before = this.#users;
    // Keep the default user's object: connections and other parts reference it.
    this.defaultUser.assign(table.get('default') ?? makeDefaultUser(this.#settings()));
    table.add(this.defaultUser);
    this.#users = table;
    for (const user of before.all()) if (user !== this.defaultUser) this.#replaced(user, caller);
    return undefined;
  }

  /**
   * Since Redis 7.2, the clients of a user that still exists after ACL LOAD stay connected, unless they subscribed to
   * channels that it has lost.
   */
  #replaced(user: User, caller: Client | undefined): void {
    const next = this.#users.get(user.name);
    if (next === undefined || !this.#commands.keepsRules) {
      this.#disconnectClients(user, caller);
      return;
    }
    this.#disconnectSubscribers(user, next, caller);
    for (const client of this.#clientsOf(user)) client.user = next;
  }

  /** ACL SAVE. False if it failed; the reason is in the log. */
  save(): boolean {
    const text = this.lines()
      .map((line) => `${line}\n`)
      .join('');
    try {
      const suffix = `tmp-${this.#parts.random.hex(6)}`;
      replaceFile(this.#path, Buffer.from(text, 'latin1'), { mode: 0o644, suffix });
      return true;
    } catch (reason) {
      this.#parts.log('warning', `Writing ACL file for ACL SAVE: ${systemErrorText(reason)}`);
      return false;
    }
  }
}

function contextOf(client: Client): AclLogEvent['context'] {
  return client.queue === undefined ? 'toplevel' : 'multi';
}

/** Closes the caller's own connection only after its reply. */
function disconnect(client: Client, caller: Client | undefined): void {
  if (client === caller) client.end();
  else client.destroy();
}
