/** Flags that several commands share, and parsers for their values. */

import { boolean, custom, string } from '@oclif/core/flags';
import type { InferredFlags } from '@oclif/core/interfaces';
import { formatDuration, parseDuration } from '../../core/duration.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { mentionFlag, say } from '../../core/text.ts';
import { defaultMaxLoadPercent, defaultRedirectTimeMs } from '../../plan/plan.ts';
import { withoutSeparators } from '../usage/habits.ts';

/** The values of a set of flags. oclif's type has --json whether the set has it or not. */
export type FlagsOf<Flags> = Pick<InferredFlags<Flags>, keyof Flags & keyof InferredFlags<Flags>>;

/** A whole number within bounds. Throws a TribError ("usage"). */
export const wholeNumber = custom<number, { min: number; max: number }>({
  parse: async (input, _, flag) => parseWholeNumber(input, flag),
});

export function parseWholeNumber(
  input: string,
  { name, min, max }: { name: string; min: number; max: number },
): number {
  const value = Number(input);
  if (/^\s*\d+\s*$/.test(input) && value >= min && value <= max) return value;
  const plain = Number(withoutSeparators(input));
  throw new TribError(
    'usage',
    say`${mentionFlag(`--${name}`)} takes a whole number from ${min} to ${max}, not ${quotedInput(input)}.`,
    {
      hint: plain >= min && plain <= max ? `Write the number without separators: ${plain}` : undefined,
    },
  );
}

/** A number within bounds, with decimals or without. Throws a TribError ("usage"). */
export const decimalNumber = custom<number, { min: number; max: number }>({
  parse: async (input, _, { min, max, name }) => {
    const value = Number(input);
    if (!/^\s*\d*\.?\d+\s*$/.test(input) || value < min || value > max) {
      throw new TribError(
        'usage',
        say`${mentionFlag(`--${name}`)} takes a number from ${min} to ${max}, not ${quotedInput(input)}.`,
      );
    }
    return value;
  },
});

/** A share from 1 to 100, with or without a percent sign. Throws a TribError ("usage"). */
export const percent = custom<number>({
  helpValue: 'PERCENT',
  parse: async (input, _, { name }) => {
    const value = Number(/^\s*(\d+)\s*%?\s*$/.exec(input)?.[1]);
    if (value >= 1 && value <= 100) return value;
    throw new TribError(
      'usage',
      say`${mentionFlag(`--${name}`)} takes a whole percentage from 1 to 100, not ${quotedInput(input)}.`,
    );
  },
});

/** A duration in milliseconds, as are its bounds and a bare number. Throws a TribError ("usage"). */
export const milliseconds = custom<number, { min: number; max: number }>({
  helpValue: 'MS',
  parse: async (input, _, { min, max, name }) => durationMs(name, input, 'ms', min, max),
});

/** A duration in seconds, as are its bounds and a bare number. Throws a TribError ("usage"). */
export const seconds = custom<number, { min: number; max: number }>({
  helpValue: 'SECONDS',
  parse: async (input, _, { min, max, name }) => durationMs(name, input, 's', min * 1000, max * 1000) / 1000,
});

function durationMs(flag: string, input: string, bareUnit: 'ms' | 's', minMs: number, maxMs: number): number {
  const ms = parseDuration(input, bareUnit);
  if (ms === undefined || (bareUnit === 'ms' && !Number.isInteger(ms))) {
    const bare = bareUnit === 'ms' ? 'a whole number of milliseconds' : 'a number of seconds';
    throw new TribError(
      'usage',
      say`${mentionFlag(`--${flag}`)} takes ${bare} or a duration such as 500ms, 5s or 2m, not ${quotedInput(input)}.`,
    );
  }
  if (ms >= minMs && ms <= maxMs) return ms;
  const bounds = `from ${formatDuration(minMs)} to ${formatDuration(maxMs)}`;
  throw new TribError(
    'usage',
    say`${mentionFlag(`--${flag}`)} takes a duration ${bounds}, not ${quotedInput(input)}.`,
  );
}

/** Lists the flags under one heading of the help. */
export function inGroup<Flags extends Record<string, object>>(helpGroup: string, flags: Flags): Flags {
  const entries = Object.entries(flags).map(([name, flag]) => [name, { ...flag, helpGroup }]);
  return Object.fromEntries(entries);
}

/** A flag that accepts a risk. */
export function riskFlag(summary: string) {
  return boolean({ summary, helpGroup: 'SAFETY' });
}

/** The format of the output, for every command. */
export const outputFlags = {
  json: boolean({ summary: 'Print one JSON document.', helpGroup: 'GLOBAL', exclusive: ['events'] }),
  events: boolean({ summary: 'Print each event as a line of JSON as it happens.', helpGroup: 'GLOBAL' }),
  quiet: boolean({ char: 'q', summary: 'Print only warnings, errors and the result.', helpGroup: 'GLOBAL' }),
  'no-color': boolean({ summary: 'Turn off colours, as NO_COLOR does.', helpGroup: 'GLOBAL' }),
};

/** For every command that connects to existing nodes. */
export const verboseFlags = {
  verbose: boolean({
    summary: 'Log each command that changes a server to standard error, without passwords or values.',
    helpGroup: 'GLOBAL',
  }),
};

/** For commands that show a cluster. */
export const localFlags = {
  dir: string({
    summary: 'Use the local cluster of this folder, which was given to "trib up".',
    helpValue: 'DIR',
  }),
};

/** For every command that changes a cluster. */
export const changeFlags = {
  yes: boolean({ char: 'y', summary: 'Skip confirmation.' }),
  'dry-run': boolean({ summary: 'Show the plan without changing anything.' }),
  'join-timeout': milliseconds({
    summary: 'Maximum time for nodes to discover each other and agree.',
    min: 1,
    max: 3_600_000,
  }),
};

/** For commands that never ask: scripts may pass --yes to every command. */
export const consentGiven = boolean({
  char: 'y',
  summary: 'Accepted for scripts; this command never asks for confirmation.',
  hidden: true,
});

/** For commands that make a plan. */
export const planFlags = {
  ...changeFlags,
  plan: string({
    summary:
      'Save the plan to a file before the first change. With --dry-run, only save it, also without steps; "trib apply FILE" runs it.',
    helpValue: 'FILE',
  }),
};

/** For commands that give a node keys or make it a master. */
export const evictionFlags = {
  'allow-eviction': riskFlag('Proceed although a node will evict keys or exceed its maxmemory.'),
};

/** For commands that read or write many keys. */
export const loadFlags = {
  'max-load': percent({
    summary: `Largest share of a busy master's time that trib takes; ${defaultMaxLoadPercent} by default, 100 for no limit.`,
  }),
};

/** For commands that end with an account of their keys. */
export const accountFlags = {
  'fail-on-doubt': boolean({
    summary: 'Exit with 1 if trib cannot tell whether keys were lost. This is the default.',
    allowNo: true,
    helpGroup: 'SAFETY',
  }),
};

/** For commands that write keys to masters. */
export const guardFlags = {
  ...loadFlags,
  ...evictionFlags,
  ...accountFlags,
  'replica-timeout': milliseconds({
    summary: 'Stop if the replicas of a target stay behind for this long; by default 30000 without progress.',
    helpGroup: 'SAFETY',
    min: 1,
    max: 86_400_000,
  }),
  'ignore-lagging-replicas': riskFlag(
    'Do not wait for the replicas of a target; if it fails, the keys that they lack are lost.',
  ),
};

export const standaloneFlags = {
  standalone: boolean({ summary: 'The target is a single server without cluster mode.' }),
};

/** For commands that promote, reset or join nodes, assign slots, or carry time series. */
export const dataLossFlags = {
  'allow-data-loss': riskFlag('Proceed although the plan discards data that no remaining node would have.'),
};

/**
 * For commands that report shared data files, or can overwrite one. The session passes it on, as a profile
 * can have it.
 */
export const volumeFlags = {
  'separate-volumes': riskFlag(
    'Assume that no nodes share a data file, as in containers with their own volumes.',
  ),
};

export const copySetupFlags = {
  'copy-setup': boolean({
    summary:
      'Give a new node the users that it lacks, and the settings for persistence, memory and replication.',
  }),
};

/** For commands that can make a new node a master. */
export const downtimeFlags = {
  'allow-downtime': riskFlag('Proceed although a new master lacks a user with which clients are logged in.'),
};

/** For commands that remove nodes. */
export const redirectFlags = {
  'redirect-time': seconds({
    summary: `How long a node that leaves may go on redirecting its clients; ${defaultRedirectTimeMs / 1000} by default.`,
    min: 0,
    max: 86_400,
  }),
};

export const skipFlags = {
  'skip-unreachable': riskFlag('Change the other nodes if some are down or refuse the login.'),
};

/** For commands that start-up scripts run while the nodes are starting. */
export const waitForNodesFlags = {
  'wait-for-nodes': seconds({
    summary: 'First wait this long for host names to resolve, and for nodes to start and load their data.',
    min: 0,
    max: 86_400,
  }),
};

/** A command has those of these flags that affect it. */
export type ChangeFlags = Partial<
  FlagsOf<typeof planFlags & typeof guardFlags & typeof dataLossFlags & typeof waitForNodesFlags> &
    FlagsOf<typeof copySetupFlags & typeof downtimeFlags & typeof redirectFlags> & {
      durable: boolean;
      'no-save': boolean;
      'no-promote': boolean;
    }
>;

/** Throws a TribError ("usage") for conflicting flags. */
export function changeOptionsOf(flags: ChangeFlags) {
  if (flags.durable === true && flags['no-save'] === true)
    throw new TribError('usage', '--durable has the targets save, so it cannot be used with --no-save.');
  return {
    dryRun: flags['dry-run'] ?? false,
    joinTimeoutMs: flags['join-timeout'],
    maxLoadPercent: flags['max-load'],
    allowEviction: flags['allow-eviction'],
    failOnDoubt: flags['fail-on-doubt'],
    replicaTimeoutMs: flags['replica-timeout'],
    ignoreLaggingReplicas: flags['ignore-lagging-replicas'],
    durable: flags.durable,
    noSave: flags['no-save'],
    noPromote: flags['no-promote'],
    redirectTimeMs: flags['redirect-time'] && Math.round(flags['redirect-time'] * 1000),
    allowDowntime: flags['allow-downtime'],
    allowDataLoss: flags['allow-data-loss'],
    waitForNodesMs: flags['wait-for-nodes'] && Math.round(flags['wait-for-nodes'] * 1000),
  };
}
