/**
 * Entry point of the command line: translates command lines for redis-cli and redis-trib.rb, runs the command or shows
 * its help, and reports unknown commands.
 */

import type { Command } from '@oclif/core/command';
import { secretsOfRun, valuedConnectionFlags } from './cli/access/connection.ts';
import { BareCommand } from './cli/base-command.ts';
import type { CliDialect } from './cli/dialects/dialect.ts';
import { isRedisCli, type Translation, translateRedisCli } from './cli/dialects/redis-cli.ts';
import { translateRedisTrib } from './cli/dialects/redis-trib.ts';
import { failureOf, reportFailure } from './cli/endings/report-error.ts';
import { commandOptions } from './cli/oclif-config.ts';
import { surviveHangup } from './cli/process/interrupts.ts';
import { exitAfterOutput, guardStreams } from './cli/process/standard-streams.ts';
import { modeOfWords } from './cli/session.ts';
import { commandFirst, meantCommands, phraseHint } from './cli/usage/habits.ts';
import { advice, asAlternative } from './core/advice.ts';
import { exitCodes, TribError } from './core/errors.ts';
import { reasonOf } from './core/file-errors.ts';
import { limits } from './core/limits.ts';
import { readLimited } from './core/read-limited.ts';
import { hideSecrets, quotedInput } from './core/secrets.ts';
import { joinText, say } from './core/text.ts';
import { commands } from './operations/index.ts';

export { commands };

/** `root` is the folder of this package. Exits the process after all output is written. */
export async function main(root: string): Promise<void> {
  const words = process.argv.slice(2);
  const ordered = commandFirst(words, Object.keys(commands), valuedConnectionFlags);
  if (ordered[0] === 'sync') surviveHangup();
  guardStreams();
  reportCrashes(words);
  const forgetSecrets = hideSecrets(() => secretsOfRun(words));
  try {
    const { argv, dialect }: Translation = isRedisCli(words)
      ? await ofRedisCli(words)
      : {
          argv: translateRedisTrib(ordered, process.stdin.isTTY === true),
        };
    if (argv.length > 0 || words.length === 0) await runCommand(argv, root, dialect);
  } catch (error) {
    await report(error, words);
  }
  forgetSecrets();
  exitAfterOutput();
}

async function report(error: unknown, words: readonly string[]): Promise<void> {
  try {
    await reportFailure(failureOf(error, secretsOfRun(words)), modeOfWords(words));
  } catch (cause) {
    // The messages may contain a password, since the report is what hides it.
    process.exitCode = exitCodes.failed;
    process.stderr.write(
      `Unexpected error: trib has failed, and cannot report why (${Object(cause).name}).\n`,
    );
  }
}

/** Reports errors of timers and listeners like any other, and exits at once: the operation must not go on. */
function reportCrashes(words: readonly string[]): void {
  // The listener of bin/load-program.js knows neither the passwords nor --json.
  process.removeAllListeners('uncaughtException');
  process.on('uncaughtException', (error) => {
    void report(error, words).finally(() => {
      process.stdout.uncork();
      process.exit(process.exitCode || exitCodes.failed);
    });
  });
}

async function runCommand(
  argv: readonly string[],
  root: string,
  dialect: CliDialect | undefined,
): Promise<void> {
  const end = argv.indexOf('--');
  const words = end < 0 ? argv : argv.slice(0, end);
  const [name, ...rest] = argv;
  if (name === undefined) return (await import('./cli/help/help.ts')).showFirstScreen(root);
  const isHelp = name === 'help' || name === '--help' || (name === '-h' && words.length <= 2);
  if (isHelp || words.includes('--help')) return help(words, root);
  const load = Object.hasOwn(commands, name) ? commands[name as keyof typeof commands] : undefined;
  if (load === undefined) throw unknownCommand(name, rest[0]);
  const Found: Command.Class = await load();
  Found.id = name;
  BareCommand.dialect = dialect;
  await Found.run(rest, await commandOptions(root));
}

/** Returns the arguments for trib, or none after printing the help. */
async function ofRedisCli(words: readonly string[]): Promise<Translation> {
  const translation = translateRedisCli(words);
  const { argv, inputAt, dialect } = translation;
  if (dialect?.addressOrder !== undefined)
    (await import('node:dns')).setDefaultResultOrder(dialect.addressOrder);
  if (argv.length === 0) {
    const { clusterHelp } = await import('./cli/dialects/help.ts');
    process.stdout.write(clusterHelp());
  }
  if (inputAt === undefined || dialect === undefined) return translation;
  const bytes = await readLimited(process.stdin, limits.argument).catch((error: unknown) => {
    throw new TribError('usage', `Cannot read standard input: ${reasonOf(error)}.`);
  });
  return {
    // The nodes get `bytes`. The text is cut, because the largest value does not fit into a string.
    argv: argv.with(inputAt, bytes.toString('utf8', 0, limits.line.most)),
    dialect: { ...dialect, input: { at: inputAt - argv.length, bytes } },
  };
}

/** `trib help COMMAND` has more than `trib COMMAND --help`. */
async function help(words: readonly string[], root: string): Promise<void> {
  const [first] = words.filter((word) => !['help', '-h', '--help'].includes(word));
  const name = first?.startsWith('-') ? undefined : first;
  const { showHelp } = await import('./cli/help/help.ts');
  if (!(await showHelp(name, root, words[0] === 'help'))) throw unknownCommand(name ?? '');
}

function unknownCommand(name: string, next?: string): TribError {
  const meant = meantCommands(name, Object.keys(commands)).map((one) => advice`trib ${one}`);
  const ofClient = /^-[chpu]$/.test(name)
    ? `trib takes only the --cluster command lines of redis-cli. Send a command to one node with redis-cli itself.`
    : undefined;
  const question =
    ofClient ??
    phraseHint(name, next) ??
    (meant.length === 0 ? undefined : say`Did you mean ${joinText(meant, ' or ')}?`);
  const seeHelp = say`See: ${advice`trib --help`}`;
  // The value of a flag may be a password.
  const message = name.startsWith('-') ? 'Missing COMMAND.' : `Unknown command ${quotedInput(name)}.`;
  return new TribError('usage', message, {
    hint: question === undefined ? seeHelp : [asAlternative(question), asAlternative(seeHelp)],
  });
}
