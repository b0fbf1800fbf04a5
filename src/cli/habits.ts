/** Knows what people type from the habits of other tools, and what they mean by it. Pure. */
import { suggestionFor } from '../core/suggest.ts';

function inverted(table: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(table).flatMap(([meant, words]) => words.split(' ').map((word) => [word, meant])),
  );
}

const commandSynonyms = inverted({
  'add-node': 'add join meet',
  backup: 'dump save snapshot',
  call: 'exec run',
  check: 'health doctor',
  create: 'init',
  'del-node': 'remove-node delete-node rm-node forget',
  down: 'stop',
  failover: 'promote switchover',
  fix: 'repair',
  keys: 'scan bigkeys memkeys',
  'delete-keys': 'unlink del-keys rm-keys remove-keys',
  locate: 'keyslot where',
  nodes: 'list ls',
  profile: 'profiles context',
  rebalance: 'balance',
  reshard: 'move move-slots migrate',
  restart: 'upgrade',
  resume: 'continue',
  sync: 'copy',
  up: 'start',
  watch: 'top monitor',
});

const flagSynonyms = inverted({
  '--cacert': '--ca --ca-cert --ca-file',
  '--database': '--db',
  '--exclude': '--except --keep',
  '--from': '--source --src',
  '--match': '--pattern --include --prefix',
  '--pass': '--password --auth',
  '--quiet': '--silent',
  '--slots': '--count',
  '--tls': '--ssl',
  '--to': '--target --dest --destination',
  '--user': '--username',
});

const addressFlags = [
  '-h',
  '-p',
  '-u',
  '--host',
  '--hostname',
  '--port',
  '--url',
  '--address',
  '--node',
  '--seed',
  '--cluster',
];

export function meantCommands(word: string, known: readonly string[]): string[] {
  if (['del', 'delete', 'remove', 'rm'].includes(word)) return ['del-node', 'delete-keys'];
  return [commandSynonyms.get(word) ?? suggestionFor(word, known) ?? []].flat();
}

/** A sentence for an argument that is no address, if it looks like a flag without its dashes, or like keys. */
export function argumentHint(word: string, known: readonly string[]): string | undefined {
  const flag = word.replace(/^\p{Pd}*/u, '--');
  if (known.includes(flag)) return `Did you mean ${flag}?`;
  const filters = known.filter((name) => name === '--match' || name === '--exclude');
  if (filters.length === 0 || !/[*?{\\]|:[a-z]/i.test(word) || word.includes('***')) return undefined;
  return `To choose keys, put ${filters.join(' or ')} before each name or pattern.`;
}

/** Sentences for unknown flags. `known`: the flags of the command, with their dashes. */
export function flagHints(unknown: readonly string[], known: readonly string[]): string[] {
  const connects = known.includes('--proxy');
  const isAddress = (flag: string): boolean => connects && addressFlags.includes(flag);
  const meant = unknown.flatMap((flag) => {
    if (isAddress(flag) || (connects && flag === '--profile')) return [];
    const synonym = flagSynonyms.get(flag) ?? flag.replace(/^--cluster-/, '--');
    // --no-replace resembles --replace, but means the opposite.
    const alike = known.filter((name) => name.replace('--no-', '--') !== flag.replace('--no-', '--'));
    return known.includes(synonym) ? synonym : (suggestionFor(flag, alike) ?? []);
  });
  return [
    ...(meant.length === 0 ? [] : [`Did you mean ${meant.join(', ')}?`]),
    ...(unknown.some(isAddress) ? ['Give the address as an argument, without a flag: HOST:PORT.'] : []),
    ...(connects && unknown.includes('--profile')
      ? ['Give the profile in place of the address: @NAME.']
      : []),
  ];
}

/** Moves flags from before the command behind it, as in `trib --tls check`. `valued`: the flags that take a value. */
export function commandFirst(
  words: readonly string[],
  commands: readonly string[],
  valued: ReadonlySet<string>,
): readonly string[] {
  if (!words[0]?.startsWith('-')) return words;
  const at = words.findIndex((word, index) => commands.includes(word) && !valued.has(words[index - 1] ?? ''));
  return at < 0 ? words : [...words.slice(at, at + 1), ...words.toSpliced(at, 1)];
}
