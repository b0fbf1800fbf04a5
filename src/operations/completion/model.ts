/** Extracts commands, flags and their values from oclif's command table, for the completion scripts. */

export interface Completion {
  readonly commands: readonly CommandWords[];
}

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

/** The fields used from a command in oclif's manifest. */
export interface CommandRow {
  readonly id: string;
  readonly hidden?: boolean;
  readonly summary?: string;
  readonly flags?: Readonly<Record<string, FlagRow>>;
  readonly args?: Readonly<Record<string, { readonly options?: readonly string[] }>>;
}

interface FlagRow {
  readonly name: string;
  readonly type: 'boolean' | 'option';
  readonly char?: string;
  readonly hidden?: boolean;
  readonly summary?: string;
  readonly helpValue?: string | readonly string[];
  readonly options?: readonly string[];
}

export function completionOf(rows: readonly CommandRow[]): Completion {
  const commands = rows
    .filter(({ hidden }) => hidden !== true)
    .map(({ id, summary = '', flags = {}, args = {} }) => ({
      name: id,
      summary,
      flags: Object.values(flags)
        .filter(({ hidden }) => hidden !== true)
        .map(flagWords),
      values: Object.values(args)[0]?.options ?? [],
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return { commands };
}

function flagWords({ name, type, char, summary = '', helpValue, options: allowed = [] }: FlagRow): FlagWords {
  // A path is allowed too, so oclif does not know these names.
  const options = helpValue === 'SERVER' ? ['bundled', 'redis-server', 'valkey-server'] : allowed;
  return {
    name,
    char,
    summary,
    takes: type === 'boolean' ? 'nothing' : takes(helpValue, options),
    values: options,
  };
}

function takes(helpValue: FlagRow['helpValue'], options: readonly string[]): FlagWords['takes'] {
  if (options.length > 0) return 'value';
  if (helpValue === 'FILE') return 'file';
  return helpValue === 'DIR' ? 'folder' : 'anything';
}
