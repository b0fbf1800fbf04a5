/**
 * SENTINEL SET: changes the settings of one master.
 * Source: Redis 7.0 sentinel.c sentinelSetCommand.
 */
import { parseInt64 } from '../../../core/int64.ts';
import { report } from './events.ts';
import type { Master } from './instances.ts';
import { type Refusal, SAVE_FAILED } from './refusals.ts';
import type { SentinelCore } from './sentinel-core.ts';

const SCRIPTS_DENIED =
  'ERR Reconfiguration of scripts path is denied for security reasons. Check the deny-scripts-reconfig ' +
  'configuration directive in your Sentinel configuration';

/** Changes a setting. Returns the value that is wrong, or a full error reply. */
type Setter = (core: SentinelCore, master: Master, values: readonly string[]) => Failure | undefined;
type Failure = { readonly badValue: string } | { readonly error: string };

interface Option {
  readonly set: Setter;
  readonly values: number;
  /** The event does not show the value. */
  readonly isSecret?: boolean;
}

function number(lowest: number, set: (master: Master, value: number) => void): Option {
  return {
    values: 1,
    set: (_, master, [text = '']) => {
      const value = Number(parseInt64(text) ?? Number.NaN);
      if (!(value >= lowest)) return { badValue: text };
      set(master, value);
      return undefined;
    },
  };
}

function script(what: string, set: (master: Master, path: string) => void): Option {
  return {
    values: 1,
    set: ({ settings, host }, master, [path = '']) => {
      if (settings.denyScriptsReconfig) return { error: SCRIPTS_DENIED };
      if (path !== '' && !host.isExecutable(path))
        return { error: `ERR ${what} script seems non existing or non executable` };
      set(master, path);
      return undefined;
    },
  };
}

/** Closes the connections to the servers, which then open with the new credentials. */
function credential(set: (master: Master, value: string) => void): Option {
  return {
    values: 1,
    set: (_, master, [value = '']) => {
      set(master, value);
      for (const { link } of [master, ...master.replicas.values()]) link.closeAll();
      return undefined;
    },
  };
}

const options: Readonly<Record<string, Option>> = {
  'down-after-milliseconds': number(1, setDownAfter),
  'failover-timeout': number(1, (master, value) => {
    master.failoverTimeoutMs = value;
  }),
  'parallel-syncs': number(1, (master, value) => {
    master.parallelSyncs = value;
  }),
  'notification-script': script('Notification', (master, path) => {
    master.notificationScript = path;
  }),
  'client-reconfig-script': script('Client reconfiguration', (master, path) => {
    master.clientReconfigScript = path;
  }),
  'auth-pass': {
    ...credential((master, value) => {
      master.authPass = value;
    }),
    isSecret: true,
  },
  'auth-user': credential((master, value) => {
    master.authUser = value;
  }),
  quorum: number(1, (master, value) => {
    master.quorum = value;
  }),
  'rename-command': { values: 2, set: renameCommand },
  'master-reboot-down-after-period': number(0, (master, value) => {
    master.rebootDownAfterMs = value;
  }),
};

/** Sets down-after-milliseconds for the master, its replicas and the other Sentinels. */
function setDownAfter(master: Master, downAfterMs: number): void {
  for (const instance of [master, ...master.replicas.values(), ...master.sentinels.values()])
    instance.downAfterMs = downAfterMs;
}

function renameCommand(
  _: SentinelCore,
  { renamedCommands }: Master,
  [name = '', renamed = '']: readonly string[],
): Failure | undefined {
  if (name === '' || renamed === '') return { badValue: '' };
  for (const old of [...renamedCommands.keys()])
    if (old.toLowerCase() === name.toLowerCase()) renamedCommands.delete(old);
  if (renamed.toLowerCase() !== name.toLowerCase()) renamedCommands.set(name, renamed);
  return undefined;
}

/** Applies `args`, options with their values, up to the first error. Saves what has changed. */
export function setOptions(core: SentinelCore, master: Master, args: readonly string[]): Refusal {
  let refusal: Refusal;
  let at = 0;
  while (at < args.length && refusal === undefined) {
    const name = args[at] as string;
    const option = Object.hasOwn(options, name.toLowerCase()) ? options[name.toLowerCase()] : undefined;
    const values = args.slice(at + 1, at + 1 + (option?.values ?? 0));
    if (option === undefined || values.length < option.values) {
      refusal = `ERR Unknown option or number of arguments for SENTINEL SET '${name}'`;
      break;
    }
    const failure = option.set(core, master, values);
    if (failure === undefined) {
      const shown = option.isSecret ? ['******'] : values;
      report(core, 'warning', '+set', master, [name, ...shown].join(' '));
      at += 1 + option.values;
    } else if ('error' in failure) refusal = failure.error;
    else refusal = `ERR Invalid argument '${failure.badValue}' for SENTINEL SET '${name}'`;
  }
  const isSaved = at === 0 || core.save();
  return refusal ?? (isSaved ? undefined : SAVE_FAILED);
}
