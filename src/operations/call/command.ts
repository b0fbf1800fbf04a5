/** `trib call`: runs a Redis command on every node. */

import { boolean, string } from '@oclif/core/flags';
import { databaseNamedBy, takeCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { milliseconds } from '../../cli/flags/shared.ts';
import { wrongWords } from '../../cli/usage/words.ts';
import { writeWarning } from '../../cli/views/marks.ts';
import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';
import { isSecretSetting } from '../../protocol/text/directives.ts';
import { ignoresDatabase } from './kinds.ts';
import { call } from './run.ts';
import { splitCall } from './split-call.ts';

/** After the command, these are its arguments, which is rarely meant. */
const misplacedFlags = [
  '--quiet',
  '-q',
  '--verbose',
  '--pass',
  '--password',
  '--pass-command',
  '--master',
  '--timeout',
  '--yes',
];

export class Call extends TribCommand {
  static override summary = 'Run a command on every node.';
  static override description =
    'Everything after the address belongs to the command, except --json, --events, --no-color, --masters, --replicas and --sentinels; after "--", these do too. All nodes are called at the same time, so a node that hangs does not delay the others. Exits 1 if a node fails or replies with an error. SHUTDOWN has no reply: it succeeds if the node then refuses connections, or has restarted.';
  static override usage = 'call HOST:PORT COMMAND [ARGUMENT...]';
  static override examples = [
    '<%= config.bin %> call 127.0.0.1:7000 config get maxmemory',
    '<%= config.bin %> call 127.0.0.1:7000 --masters dbsize',
    '<%= config.bin %> call 127.0.0.1:26379 sentinel ckquorum mymaster',
  ];
  static override flags = {
    masters: boolean({
      summary: 'Call only the masters.',
      exclusive: ['replicas'],
      aliases: ['only-masters', 'only-primaries'],
    }),
    replicas: boolean({ summary: 'Call only the replicas.', aliases: ['only-replicas'] }),
    sentinels: boolean({
      summary: 'Call the Sentinels instead of the servers that they watch.',
      exclusive: ['masters', 'replicas'],
    }),
    master: string({
      summary: 'With Sentinels: call only this master and its replicas. Place it before the command.',
      helpValue: 'NAME',
    }),
    timeout: milliseconds({
      summary: 'Maximum time for a reply, 15 s by default. Place it before the command.',
      min: 1,
      max: 2_147_483_647,
    }),
  };

  override async run(): Promise<void> {
    const { own, words } = splitCall(this.argv);
    const { flags } = await this.read(Call, own);
    const { cluster, rest: command } = await takeCluster(words, 1);
    if (command.length === 0) throw wrongWords('Missing COMMAND.', Call.usage);
    if (!this.argv.includes('--') && command.some((word) => /^--dry-run(=|$)/.test(word))) {
      throw new TribError('usage', 'trib call has no dry run: the nodes would run the command.', {
        hint: 'To send --dry-run as an argument, put "--" before the command.',
      });
    }
    const session = await this.session(flags, cluster);
    if (session.mode === 'human' && !session.isTerminal && !session.isQuiet) {
      // The name of a command of the server is no secret, even if the password is "cluster".
      const shown = withoutPasswords(command)
        .map(withoutPassFlag)
        .map((word, at) => (at === 0 && ignoresDatabase([word]) ? word : foreign(word)))
        .join(' ');
      session.print(`${session.paint('bold', '>>> Calling')} ${shown}`);
    }
    const misplaced = this.argv.includes('--')
      ? undefined
      : command.find((word) => misplacedFlags.includes(word));
    if (misplaced !== undefined) {
      const text = `${misplaced} follows the command, so the nodes get it as an argument. Flags of trib go before the command.`;
      writeWarning(text, session);
    }
    const only = (['masters', 'replicas', 'sentinels'] as const).find((name) => flags[name]) ?? 'all';
    const input = session.dialect?.input;
    const sent = command.map((word, at) => (at - command.length === input?.at ? input.bytes : word));
    const database = databaseNamedBy(cluster, words.slice(0, -command.length));
    const request = {
      command: sent,
      database,
      only,
      master: flags.master,
      timeoutMs: flags.timeout,
    } as const;
    await this.operate(session, { output: { isAllResult: true } }, call, request);
  }
}

/** A password flag after the command belongs to the command, but is probably misplaced. */
function withoutPassFlag(word: string, index: number, words: readonly string[]): string {
  return ['-a', '--pass', '--password'].includes(words[index - 1] ?? '')
    ? '***'
    : word.replace(/^(--pass(?:word)?)=.*/s, '$1=***');
}

/** The command as it is shown, with *** in place of passwords. */
export function withoutPasswords(command: readonly string[]): string[] {
  const [name = '', sub = ''] = command.map((word) => word.toLowerCase());
  if (name === 'auth' || (name === 'acl' && sub === 'setuser') || name === 'hello' || name === 'migrate') {
    const shown = name === 'acl' ? 3 : 1;
    return command.map((word, index) => (index < shown ? word : '***'));
  }
  if (name === 'sentinel')
    return command.map((word, index) => (isSecretSetting(command[index - 1] ?? '') ? '***' : word));
  if (name !== 'config' || sub !== 'set') return [...command];
  // Everything after a secret setting is hidden, because an unquoted password can be several words.
  const secretAt = command.findIndex((word, index) => index > 1 && isSecretSetting(word));
  return secretAt < 0 ? [...command] : [...command.slice(0, secretAt + 1), '***'];
}
