/** Puts remedies in order, and lists their commands. It looks at their roles and commands, never at their sentences. Pure. */

import { adviceKey, describeRemedy, hasFlag, type Remedy, remediesOf } from './advice.ts';
import { shellWords } from './platform/shell.ts';
import { commandLine, wordsOfCommand } from './render.ts';
import { type AdvisedCommand, commandsIn, type Text } from './text.ts';

export interface NextCommand {
  /** The program and its arguments, without quotes. */
  readonly command: readonly string[];
  /** Only for the case that the command before it is not possible or not wanted. */
  readonly alternative: boolean;
  /** The words that the operator has to fill in, such as FILE. */
  readonly placeholders: readonly string[];
  /** It can delete or overwrite keys, or the only record of a loss. */
  readonly givesUpData: boolean;
}

const placeholder = /^(?:[A-Z][A-Z_]*|\.\.\.)$|:PORT\b| BYTES /;

/** The flags with which the operator accepts a loss, in every command that has them. */
const acceptingLoss = [
  ...['--allow-data-loss', '--allow-eviction', '--delete-old-copies', '--fix-with-unreachable-masters'],
  ...['--force', '--forget', '--purge', '--replace', '--replace-target', '--reset', '--takeover'],
];
const deletingOnServer = [
  'flushall',
  'flushdb',
  'del',
  'unlink',
  'replicaof',
  'cluster reset',
  'cluster replicate',
];

function givesUpData(command: AdvisedCommand): boolean {
  // Without --keep, the data of a local cluster ends with it.
  if (command.program === 'trib') return command.name === 'down' || hasFlag(command, ...acceptingLoss);
  const [name = '', subcommand = ''] = command.operands.map((word) => word.toLowerCase());
  return deletingOnServer.includes(name === 'cluster' ? `${name} ${subcommand}` : name);
}

/** Removes --yes from a command that gives up keys or a shard, or if `isCostly` is set, so that the operator is asked. */
export function withoutCostlyApproval(command: AdvisedCommand, isCostly = false): AdvisedCommand {
  const givesUpShard = command.name === 'drain' || hasFlag(command, '--drain', '--prune', '--remove');
  if (!isCostly && !givesUpShard && !hasFlag(command, ...acceptingLoss)) return command;
  return { ...command, flags: command.flags.filter(({ name }) => name !== '--yes' && name !== '-y') };
}

function undoesWork(command: AdvisedCommand): boolean {
  return hasFlag(command, '--roll-back', '--replace', '--forget');
}

export function commandsOf(remedy: Remedy): AdvisedCommand[] {
  return commandsIn(describeRemedy(remedy));
}

/** True if the remedy has one of these trib commands, such as "resume", in a form that does not undo work. */
export function advises(remedy: Remedy, ...names: readonly string[]): boolean {
  return commandsOf(remedy).some((command) => names.includes(command.name) && !undoesWork(command));
}

/**
 * Returns a key for each command of the remedy. All `trib check` commands also share one key, and so do
 * all `trib resume` commands.
 */
function aimsOf(remedy: Remedy): string[] {
  return [
    ...['check', 'resume'].filter((name) => advises(remedy, name)),
    ...commandsOf(remedy).map(adviceKey),
  ];
}

export interface Ordered {
  /** In the order in which to take them, each followed by its alternatives. */
  readonly steps: readonly Remedy[];
  /** States, and commands that undo work although a later step would finish it. */
  readonly asides: readonly Remedy[];
}

/** A refusal without a hint lists the findings of a check in its `message`, each with its remedy. */
export function inOrder(message: Text, hint: readonly Remedy[]): Ordered {
  const hasCommand = (remedy: Remedy): boolean => commandsOf(remedy).length > 0;
  const [, ...findings] = remediesOf(message);
  const all = hint.length > 0 ? hint : findings.filter(hasCommand);
  const isUsual = (remedy: Remedy): boolean => remedy.isAsTyped ?? !commandsOf(remedy).every(undoesWork);
  const isAside = (remedy: Remedy, at: number): boolean =>
    remedy.isState ?? (hasCommand(remedy) && !isUsual(remedy) && all.slice(at).some(isUsual));
  const steps = all.filter((remedy, at) => !isAside(remedy, at));
  const isRepeated = (remedy: Remedy, at: number): boolean => {
    const isPlain = remedy.isPlain ?? (remedy.action === 'run' && remedy.discards === undefined);
    const [[aim = ''], key] = [isPlain ? aimsOf(remedy) : [], adviceKey(describeRemedy(remedy))];
    return steps
      .slice(0, at)
      .some((one) => adviceKey(describeRemedy(one)) === key || aimsOf(one).includes(aim));
  };
  return { steps: steps.filter((remedy, at) => !isRepeated(remedy, at)), asides: all.filter(isAside) };
}

export function nextCommands(message: Text, hint: readonly Remedy[]): NextCommand[] {
  const { steps, asides } = inOrder(message, hint);
  // If `trib resume` is a step, repeating the command is only an alternative, because it does the same work.
  const resumes = steps.some((remedy) => !remedy.alternative && advises(remedy, 'resume'));
  const ways = [...steps, ...asides].flatMap((remedy) => {
    const again = remedy.again ?? [];
    // Under --cluster, the text has the repeated commands too.
    const own = commandsOf(remedy).map(
      (command) =>
        again.find((one) => adviceKey(one.command) === adviceKey(command)) ?? { command, alternative: false },
    );
    return [...own, ...again].map(({ command, alternative }, at) => {
      const isLate = resumes && at >= own.length;
      const isAlternative =
        alternative || isLate || remedy.alternative === true || asides.some((one) => one === remedy);
      return { command, remedy, isAlternative, isLate, key: adviceKey(command) };
    });
  });
  return ways
    .sort((a, b) => Number(a.isLate) - Number(b.isLate))
    .filter(({ key }, at) => ways.findIndex((other) => other.key === key) === at)
    .filter(({ command }) => command.program === 'trib' || command.program === 'redis-cli')
    .map(({ command, remedy, isAlternative }) => {
      const words = wordsOfCommand(command);
      return {
        // Only a shell can run the pipe that gives redis-cli its password.
        command: command.passwordFrom === undefined ? words : [...shellWords, commandLine(command)],
        alternative: isAlternative,
        placeholders: [...new Set(words.filter((word) => placeholder.test(word)))],
        givesUpData: remedy.discards !== undefined || givesUpData(command),
      };
    });
}
