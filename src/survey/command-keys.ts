/** Finds the name and the keys in the arguments of a command, with the table that COMMAND returns. Pure. */
import type { Reply } from '../client/command.ts';

/** By the lower-case name of a command, as COMMAND reports them. `first` is 0 if it has no keys. */
export type KeyPositions = ReadonlyMap<string, KeyPosition>;

type KeyPosition = Readonly<Record<'first' | 'last' | 'step', number>>;

/** Leaves out commands whose keys have no fixed positions. Empty for an error. */
export function keyPositionsIn(reply: Reply | undefined): KeyPositions {
  const rows = (Array.isArray(reply) ? reply : []).filter((row) => Array.isArray(row));
  return new Map(
    rows
      .filter(([, , flags]) => !String(flags).includes('movablekeys'))
      .map(([name, , , first, last, step]) => [
        String(name).toLowerCase(),
        { first: Number(first), last: Number(last), step: Math.max(1, Number(step)) },
      ]),
  );
}

/** The keys of a command whose keys have fixed positions. */
export function keysAt(args: readonly string[], { first, last, step }: KeyPosition): string[] {
  const keys = first === 0 ? [] : args.slice(first, (last < 0 ? args.length + last : last) + 1);
  return step === 1 ? keys : keys.filter((_, index) => index % step === 0);
}

const withSubcommands =
  /^(?:acl|client|cluster|command|commandlog|config|debug|function|hotkeys|latency|memory|module|object|pubsub|script|slowlog|xgroup|xinfo)$/;

export function isScript(name: string): boolean {
  return /^(?:eval|evalsha|fcall)(?:_ro)?$/i.test(name);
}

/** "HGETALL", "CONFIG SET". That of a script includes its function, or the beginning of its SHA1. */
export function titleOfCommand([given = '', second = '']: readonly string[]): string {
  const name = given.toUpperCase();
  if (withSubcommands.test(given.toLowerCase())) return `${name} ${second.toUpperCase()}`.trim();
  if (name.startsWith('FCALL')) return `${name} ${second}`;
  return name.startsWith('EVALSHA') ? `${name} ${second.slice(0, 8)}` : name;
}

/** Empty for a command that the table lacks: any of its arguments may be a value. */
export function keysOfCommand(args: readonly string[], positions: KeyPositions): string[] {
  const name = (args[0] ?? '').toLowerCase();
  const counted = (at: number): string[] => args.slice(at + 1, at + 1 + (Number(args[at]) || 0));
  if (isScript(name) || /^b[lz]mpop$/.test(name)) return counted(2);
  if (/^(?:z(?:union|inter|diff)|[sz]intercard|[lz]mpop)$/.test(name)) return counted(1);
  if (/^z(?:union|inter|diff)store$/.test(name)) return [...args.slice(1, 2), ...counted(2)];
  if (/^(?:sort(?:_ro)?|georadius(?:bymember)?)$/.test(name)) return args.slice(1, 2);
  if (/^(?:object|memory|xgroup|xinfo)$/.test(name)) return args.slice(2, 3);
  if (/^xread(?:group)?$/.test(name)) {
    const streams = args.slice(args.findIndex((arg) => /^streams$/i.test(arg)) + 1);
    return streams.slice(0, Math.floor(streams.length / 2));
  }
  const position = positions.get(name);
  return position === undefined ? [] : keysAt(args, position);
}
