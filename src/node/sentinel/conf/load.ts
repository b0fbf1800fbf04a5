/**
 * Applies the `sentinel` lines of sentinel.conf: first the settings for all masters, then the masters, then what refers
 * to them, so that their order in the file does not matter.
 * Source: Redis 7.0 sentinel.c loadSentinelConfigFromQueue, sentinelHandleConfiguration.
 */
import { isIP } from 'node:net';
import { failAtLine, type SentinelLine } from '../../config/load.ts';
import type { Master } from '../machine/instances.ts';
import { type AddFailure, addMaster, addReplica, addSentinel } from '../machine/registry.ts';
import type { SentinelCore } from '../machine/sentinel-core.ts';

const ID_LENGTH = 40;

/** Returns an error text if a value is invalid. */
type Directive = (core: SentinelCore, values: readonly string[]) => string | undefined;

/** A directive whose first value is the name of a master. */
type MasterDirective = (master: Master, values: readonly string[], core: SentinelCore) => string | undefined;

/** Like C's atoi: 0 if the text does not begin with a number. */
function leadingInteger(text: string | undefined): number {
  return Number(/^\s*[+-]?\d+/.exec(text ?? '')?.[0] ?? 0);
}

function yesNo(option: string, apply: (core: SentinelCore, isYes: boolean) => void): Directive {
  return (core, [value = '']) => {
    const word = value.toLowerCase();
    if (word !== 'yes' && word !== 'no') return `Please specify yes or no for the ${option} option.`;
    apply(core, word === 'yes');
    return undefined;
  };
}

/** Directives for all masters, with their number of values. They are applied first. */
const general = new Map<string, Directive>(
  Object.entries({
    'announce-ip': ({ settings }, [ip = '']) => {
      settings.announceIp = ip;
      return undefined;
    },
    'announce-port': ({ settings }, [port]) => {
      settings.announcePort = leadingInteger(port);
      return undefined;
    },
    'deny-scripts-reconfig': yesNo('deny-scripts-reconfig', ({ settings }, isYes) => {
      settings.denyScriptsReconfig = isYes;
    }),
    'sentinel-user': ({ settings }, [user = '']) => {
      settings.sentinelUser = user;
      return undefined;
    },
    'sentinel-pass': ({ settings }, [password = '']) => {
      settings.sentinelPass = password;
      return undefined;
    },
    'current-epoch': (core, [epoch]) => {
      core.currentEpoch = Math.max(core.currentEpoch, leadingInteger(epoch));
      return undefined;
    },
    myid: (core, [id = '']) => {
      if (id.length !== ID_LENGTH) return 'Malformed Sentinel id in myid option.';
      core.id = id;
      return undefined;
    },
    'resolve-hostnames': yesNo('resolve-hostnames', ({ settings }, isYes) => {
      settings.resolveHostnames = isYes;
    }),
    'announce-hostnames': yesNo('announce-hostnames', ({ settings }, isYes) => {
      settings.announceHostnames = isYes;
    }),
  } satisfies Record<string, Directive>),
);

const duplicates = {
  master: 'Duplicate master name.',
  replica: 'Duplicate hostname and port for replica.',
  sentinel: 'Duplicate runid for sentinel.',
} as const;

/** The error text of an instance that could not be added; undefined if it was added. */
function failureText(kind: keyof typeof duplicates, result: object | AddFailure): string | undefined {
  switch (result) {
    case 'duplicate':
      return duplicates[kind];
    case 'unresolved':
      return "Can't resolve instance hostname.";
    case 'port':
      return 'Invalid port number.';
    default:
      return undefined;
  }
}

const monitor: Directive = (core, [name = '', host = '', port, quorumText]) => {
  const quorum = leadingInteger(quorumText);
  if (quorum <= 0) return 'Quorum must be 1 or greater.';
  return failureText('master', addMaster(core, name, host, leadingInteger(port), quorum));
};

function positive(apply: (master: Master, value: number) => void): MasterDirective {
  return (master, [text]) => {
    const value = leadingInteger(text);
    if (value <= 0) return 'negative or zero time parameter.';
    apply(master, value);
    return undefined;
  };
}

function text(apply: (master: Master, value: string) => void): MasterDirective {
  return (master, [value = '']) => {
    apply(master, value);
    return undefined;
  };
}

function script(what: string, apply: (master: Master, path: string) => void): MasterDirective {
  return (master, [path = ''], { host }) => {
    if (!host.isExecutable(path)) return `${what} script seems non existing or non executable.`;
    apply(master, path);
    return undefined;
  };
}

const knownReplica: MasterDirective = (master, [host = '', port], core) =>
  failureText('replica', addReplica(core, master, host, leadingInteger(port)));

/** Directives of one master, with the number of values after its name. */
const ofMaster = new Map<string, readonly [count: number, MasterDirective]>(
  Object.entries({
    'down-after-milliseconds': [
      1,
      positive((master, value) => {
        master.downAfterMs = value;
        for (const instance of [...master.replicas.values(), ...master.sentinels.values()])
          instance.downAfterMs = value;
      }),
    ],
    'failover-timeout': [
      1,
      positive((master, value) => {
        master.failoverTimeoutMs = value;
      }),
    ],
    'parallel-syncs': [
      1,
      text((master, value) => {
        master.parallelSyncs = leadingInteger(value);
      }),
    ],
    'notification-script': [
      1,
      script('Notification', (master, path) => {
        master.notificationScript = path;
      }),
    ],
    'client-reconfig-script': [
      1,
      script('Client reconfiguration', (master, path) => {
        master.clientReconfigScript = path;
      }),
    ],
    'auth-pass': [
      1,
      text((master, password) => {
        master.authPass = password;
      }),
    ],
    'auth-user': [
      1,
      text((master, user) => {
        master.authUser = user;
      }),
    ],
    'config-epoch': [
      1,
      (master, [epoch], core) => {
        master.configEpoch = leadingInteger(epoch);
        core.currentEpoch = Math.max(core.currentEpoch, master.configEpoch);
        return undefined;
      },
    ],
    'leader-epoch': [
      1,
      text((master, epoch) => {
        master.leaderEpoch = leadingInteger(epoch);
      }),
    ],
    'known-slave': [2, knownReplica],
    'known-replica': [2, knownReplica],
    'known-sentinel': [
      3,
      (master, [host = '', port, id = ''], core) =>
        failureText('sentinel', addSentinel(core, master, host, leadingInteger(port), id)),
    ],
    'rename-command': [
      2,
      (master, [from = '', to = '']) => {
        const isKnown = [...master.renamedCommands.keys()].some(
          (name) => name.toLowerCase() === from.toLowerCase(),
        );
        if (isKnown) return 'Same command renamed multiple times with rename-command.';
        master.renamedCommands.set(from, to);
        return undefined;
      },
    ],
    'master-reboot-down-after-period': [
      1,
      (master, [period]) => {
        master.rebootDownAfterMs = leadingInteger(period);
        return master.rebootDownAfterMs < 0 ? 'negative time parameter.' : undefined;
      },
    ],
  } satisfies Record<string, readonly [number, MasterDirective]>),
);

function apply(core: SentinelCore, [word = '', ...values]: readonly string[]): string | undefined {
  const name = word.toLowerCase();
  if (name === 'monitor' && values.length === 4) return monitor(core, values);
  const directive = general.get(name);
  if (directive !== undefined && values.length === 1) return directive(core, values);
  const [masterName = '', ...others] = values;
  // The old form of known-sentinel, without an id.
  if (name === 'known-sentinel' && others.length === 2) return undefined;
  const [count, change] = ofMaster.get(name) ?? [];
  if (change === undefined || others.length !== count)
    return 'Unrecognized sentinel configuration statement.';
  const master = core.masters.get(masterName);
  return master === undefined ? 'No such master with specified name.' : change(master, others, core);
}

/** Order in which a directive is applied. */
function phaseOf({ words }: SentinelLine): number {
  const name = words[0]?.toLowerCase() ?? '';
  if (name === 'monitor') return 1;
  return general.has(name) ? 0 : 2;
}

/** Throws a ConfigError at the first invalid line. */
export function loadSentinelLines(core: SentinelCore, lines: readonly SentinelLine[]): void {
  for (const { words, lineNumber, text: line } of lines.toSorted((a, b) => phaseOf(a) - phaseOf(b))) {
    const refusal = apply(core, words);
    if (refusal !== undefined) failAtLine(refusal, lineNumber, line);
  }
}

/** The host names in the lines, which must be resolved before the lines are applied. */
export function hostNamesIn(lines: readonly SentinelLine[]): string[] {
  const areResolved = lines.some(({ words }) => words.join(' ').toLowerCase() === 'resolve-hostnames yes');
  if (!areResolved) return [];
  const hosts = lines
    .filter(({ words }) => /^(?:monitor|known-(?:slave|replica|sentinel))$/i.test(words[0] ?? ''))
    .map(({ words }) => words[2] ?? '');
  return [...new Set(hosts)].filter((host) => host !== '' && isIP(host) === 0);
}
