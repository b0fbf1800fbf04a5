/** Extracts commands, flags and their values from oclif's command table, for the completion scripts. */

import type { Command } from '@oclif/core/command';

export interface CommandWords {
  readonly name: string;
  readonly summary: string;
  readonly flags: readonly FlagWords[];
  /** Choices for the first argument; empty if it takes any value. */
  readonly values: readonly string[];
}

export interface FlagWords {
  /** Without dashes. */
  readonly name: string;
  readonly char: string | undefined;
  readonly summary: string;
  /** Kind of value: none, one of `values`, a file, a folder, or any text. */
  readonly takes: 'nothing' | 'value' | 'file' | 'folder' | 'anything';
  readonly values: readonly string[];
}

export function commandWords(commands: readonly Command.Loadable[]): CommandWords[] {
  return commands
    .filter(({ hidden }) => hidden !== true)
    .map(({ id, summary = '', flags, args }) => ({
      name: id,
      summary,
      flags: Object.values(flags)
        .filter(({ hidden }) => hidden !== true)
        .map(flagWords),
      values: Object.values(args)[0]?.options ?? [],
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

function flagWords(flag: Command.Flag.Cached): FlagWords {
  const { name, char, summary = '' } = flag;
  if (flag.type === 'boolean') return { name, char, summary, takes: 'nothing', values: [] };
  const { helpValue, options = [] } = flag;
  // A path is allowed too, so oclif does not know these names.
  const values = helpValue === 'SERVER' ? ['bundled', 'redis-server', 'valkey-server'] : options;
  const text = helpValue === 'FILE' ? 'file' : helpValue === 'DIR' ? 'folder' : 'anything';
  return { name, char, summary, takes: values.length > 0 ? 'value' : text, values };
}
