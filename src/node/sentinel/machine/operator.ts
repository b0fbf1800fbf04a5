/**
 * The SENTINEL subcommands that change something, except SET.
 * Source: Redis 7.0 sentinel.c sentinelCommand, sentinelConfigSetCommand.
 */
import { parseInt64 } from '../../../core/int64.ts';
import { globMatches } from '../../../protocol/text/glob.ts';
import { isPort, resolve } from './address.ts';
import { report } from './events.ts';
import { startFailover } from './failover.ts';
import { NO_SUCH_MASTER, type Refusal, SAVE_FAILED } from './refusals.ts';
import { type AddFailure, addMaster, removeMaster, resetMaster } from './registry.ts';
import { selectReplica } from './selection.ts';
import type { SentinelCore, SentinelSettings } from './sentinel-core.ts';

const addFailures: Readonly<Record<AddFailure, string>> = {
  duplicate: 'ERR Duplicate master name.',
  unresolved: "ERR Can't resolve instance hostname.",
  port: 'ERR Invalid port number.',
};

function saveAndReply(core: SentinelCore): Refusal {
  return core.save() ? undefined : SAVE_FAILED;
}

export function monitor(
  core: SentinelCore,
  name: string,
  host: string,
  port: number,
  quorum: number,
): Refusal {
  if (quorum <= 0) return 'ERR Quorum must be 1 or greater.';
  if (resolve(core, host) === undefined) return 'ERR Invalid IP address or hostname specified';
  const master = addMaster(core, name, host, port, quorum);
  if (typeof master === 'string') return addFailures[master];
  const refusal = saveAndReply(core);
  report(core, 'warning', '+monitor', master, `quorum ${quorum}`);
  return refusal;
}

export function remove(core: SentinelCore, name: string): Refusal {
  const master = core.masters.get(name);
  if (master === undefined) return NO_SUCH_MASTER;
  report(core, 'warning', '-monitor', master);
  removeMaster(core, master);
  return saveAndReply(core);
}

export function reset(core: SentinelCore, pattern: string): number {
  const masters = [...core.masters.values()].filter(({ name }) => globMatches(pattern, name));
  for (const master of masters) resetMaster(core, master);
  // Otherwise a restart brings back the replicas and Sentinels.
  if (masters.length > 0) core.save();
  return masters.length;
}

export function forceFailover(core: SentinelCore, name: string): Refusal {
  const master = core.masters.get(name);
  if (master === undefined) return NO_SUCH_MASTER;
  if (master.isFailingOver) return 'INPROG Failover already in progress';
  if (selectReplica(master, core.periods, core.nowMs) === undefined)
    return 'NOGOODSLAVE No suitable replica to promote';
  core.log('warning', `Executing user requested FAILOVER of '${name}'`);
  startFailover(core, master);
  master.isForced = true;
  return undefined;
}

export function simulateFailure(core: SentinelCore, failures: readonly string[]): Refusal {
  const { crashAfter } = core;
  crashAfter.election = false;
  crashAfter.promotion = false;
  for (const failure of failures) {
    const name = failure.toLowerCase();
    if (name !== 'crash-after-election' && name !== 'crash-after-promotion')
      return 'ERR Unknown failure simulation specified';
    const isElection = name === 'crash-after-election';
    crashAfter[isElection ? 'election' : 'promotion'] = true;
    const when = isElection
      ? 'being successfully elected as failover leader'
      : 'promoting the selected replica to master';
    core.log('warning', `Failure simulation: this Sentinel will crash after ${when}`);
  }
  return undefined;
}

/** Changes a setting, or returns false if the value is invalid. */
type Setter = (settings: SentinelSettings, value: string) => boolean;

function yesNo(name: 'resolveHostnames' | 'announceHostnames'): Setter {
  return (settings, value) => {
    const text = value.toLowerCase();
    if (text !== 'yes' && text !== 'no') return false;
    settings[name] = text === 'yes';
    return true;
  };
}

function text(name: 'announceIp' | 'sentinelUser' | 'sentinelPass'): Setter {
  return (settings, value) => {
    settings[name] = value;
    return true;
  };
}

const settersByName = new Map<string, Setter>([
  ['resolve-hostnames', yesNo('resolveHostnames')],
  ['announce-hostnames', yesNo('announceHostnames')],
  ['announce-ip', text('announceIp')],
  [
    'announce-port',
    (settings, value) => {
      const port = Number(parseInt64(value) ?? Number.NaN);
      if (!isPort(port)) return false;
      settings.announcePort = port;
      return true;
    },
  ],
  ['sentinel-user', text('sentinelUser')],
  ['sentinel-pass', text('sentinelPass')],
]);

export function configSet(core: SentinelCore, option: string, value: string): Refusal {
  const name = option.toLowerCase();
  const set = settersByName.get(name);
  if (set === undefined) return `ERR Invalid argument '${option}' to SENTINEL CONFIG SET`;
  if (!set(core.settings, value)) return `ERR Invalid value '${value}' to SENTINEL CONFIG SET '${option}'`;
  const refusal = saveAndReply(core);
  if (name === 'sentinel-user' || name === 'sentinel-pass')
    for (const { sentinels } of core.masters.values())
      for (const { link } of sentinels.values()) link.closeAll();
  return refusal;
}
