/** `trib call`: runs a Redis command on every node. */
import { boolean, string } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { milliseconds } from '../../cli/flags.ts';

/** Flags that belong to trib even after the address. */
const ownFlags = new Set([
  '--json',
  '--events',
  '--no-color',
  '--masters',
  '--only-masters',
  '--only-primaries',
  '--replicas',
  '--only-replicas',
  '--sentinels',
  '--help',
]);

export class Call extends TribCommand {
  static override summary = 'Run a command on every node.';
  static override description =
    'Everything after the address belongs to the command, except --json, --events, --no-color, --masters, --replicas and --sentinels; after "--", these do too. All nodes are called at the same time, so a node that hangs does not delay the others. Exits 1 if a node fails or replies with an error.';
  static override usage = 'call HOST:PORT COMMAND [ARGUMENT...]';
  static override examples = [
    '<%= config.bin %> call 127.0.0.1:7000 config get maxmemory',
    '<%= config.bin %> call 127.0.0.1:7000 --masters dbsize',
    '<%= config.bin %> call 127.0.0.1:26379 sentinel ckquorum mymaster',
  ];
  static override strict = false;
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
    const { splitCall } = await import('./split-call.ts');
    const { own, words } = splitCall(this.argv, ownFlags);
    const { flags } = await this.parse(Call, own);
    const { runCall } = await import('./cli.ts');
    await runCall(words, flags, (endpoints) => this.session(flags, endpoints));
  }
}
