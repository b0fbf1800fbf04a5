/**
 * Checks commands, keys and channels against one ACL selector. selector-rules.ts parses its rules.
 * Source: Redis acl.c aclSelector, ACLSelectorCheckCmd, ACLSelectorCheckKey, ACLCheckChannelAgainstList.
 */

import { globMatches } from '../../../protocol/text/glob.ts';
import { keyReferences } from '../../commands/table/keys.ts';
import type { KeySpec } from '../../commands/table/row.ts';
import type { Command } from '../../commands/table/table.ts';
import { channelsOf } from './channels.ts';
import type { CommandIndex } from './command-index.ts';
import { CommandRights } from './command-rights.ts';

/** Access that a pattern grants to matching keys. */
export interface KeyRights {
  readonly reads: boolean;
  readonly writes: boolean;
}

/** Why a command was denied. */
export interface Denial {
  readonly reason: 'command' | 'key' | 'channel';
  /** Index in argv of the key or channel; 0 for a command. */
  readonly index: number;
}

const COMMAND_DENIED: Denial = { reason: 'command', index: 0 };

export class Selector {
  readonly commands: CommandRights;
  allKeys = false;
  /** In insertion order, like the channel patterns. */
  keyPatterns = new Map<string, KeyRights>();
  allChannels: boolean;
  channelPatterns = new Set<string>();

  /** Starts without permissions, except for all channels if `allChannels` is set. */
  constructor(commands: CommandIndex | CommandRights, allChannels: boolean) {
    this.commands = commands instanceof CommandRights ? commands : new CommandRights(commands);
    this.allChannels = allChannels;
  }

  copy(): Selector {
    const copy = new Selector(this.commands.copy(), this.allChannels);
    copy.allKeys = this.allKeys;
    copy.keyPatterns = new Map(this.keyPatterns);
    copy.channelPatterns = new Set(this.channelPatterns);
    return copy;
  }

  /** True if permission checks can be skipped. */
  get unrestricted(): boolean {
    return this.commands.all && this.allKeys && this.allChannels;
  }

  setAllKeys(allow: boolean): void {
    this.allKeys = allow;
    this.keyPatterns.clear();
  }

  setAllChannels(allow: boolean): void {
    this.allChannels = allow;
    this.channelPatterns.clear();
  }

  /** Repeating a pattern extends its access. */
  addKeyPattern(pattern: string, rights: KeyRights): void {
    const known = this.keyPatterns.get(pattern);
    const all =
      known === undefined
        ? rights
        : { reads: rights.reads || known.reads, writes: rights.writes || known.writes };
    this.keyPatterns.set(pattern, all);
  }

  denial(command: Command, argv: readonly string[]): Denial | undefined {
    if (!this.commands.allows(command, argv)) return COMMAND_DENIED;
    if (!this.allKeys && command.hasKeys) {
      const index = this.#deniedKey(command, argv);
      if (index > 0) return { reason: 'key', index };
    }
    if (this.allChannels) return undefined;
    const channels = channelsOf(command, argv.length);
    for (let index = 1; index <= channels.last; index++)
      if (!this.allowsChannel(argv[index] as string, channels.arePatterns))
        return { reason: 'channel', index };
    return undefined;
  }

  /** Index of the first denied key; 0 if all are allowed. */
  #deniedKey(command: Command, argv: readonly string[]): number {
    const { keyIndex, keySpecs, getKeys } = command;
    // Fast path: one key with the same flags for all arguments.
    if (keyIndex > 0 && getKeys === undefined && keySpecs[0] !== undefined)
      return this.#allowsKey(argv[keyIndex] as string, keySpecs[0].flags) ? 0 : keyIndex;
    for (const { index, flags } of keyReferences(command, argv))
      if (!this.#allowsKey(argv[index] as string, flags)) return index;
    return 0;
  }

  #allowsKey(key: string, flags: KeySpec['flags']): boolean {
    const readsIt = flags.includes('access');
    const writesIt = flags.includes('insert') || flags.includes('delete') || flags.includes('update');
    for (const [pattern, { reads, writes }] of this.keyPatterns)
      if ((reads || !readsIt) && (writes || !writesIt) && globMatches(pattern, key)) return true;
    return false;
  }

  /** True if every key may be read. */
  get readsAllKeys(): boolean {
    return this.allKeys || (this.keyPatterns.get('*')?.reads ?? false);
  }

  /** A subscription pattern must be allowed literally. */
  allowsChannel(name: string, isPattern: boolean): boolean {
    if (this.allChannels) return true;
    if (isPattern) return this.channelPatterns.has(name);
    for (const pattern of this.channelPatterns) if (globMatches(pattern, name)) return true;
    return false;
  }
}
