/** `trib node`: runs a Redis Cluster node. All arguments belong to the node, as with redis-server. */
import { existsSync } from 'node:fs';
import { Command } from '@oclif/core/command';
import { inspectHint, phraseHint } from '../../cli/usage/habits.ts';
import { TribError } from '../../core/errors.ts';

export class Node extends Command {
  static group = { name: 'local', position: 4 } as const;
  static override summary = 'Run a Redis Cluster node.';
  static override description =
    'Takes the arguments of redis-server: an optional redis.conf ("-" reads standard input), then any directive as a flag. bin/trib-node does the same and starts faster.';
  static override usage = 'node [redis.conf | -] [--directive value ...]';
  static override examples = [
    '<%= config.bin %> node --port 7000 --cluster-enabled yes --dir /var/lib/node',
    '<%= config.bin %> node /etc/redis.conf --loglevel verbose',
    '<%= config.bin %> node /etc/sentinel.conf --sentinel',
  ];
  static override strict = false;

  override async run(): Promise<void> {
    // The node parses its own arguments.
    this.parsed = true;
    const [file = ''] = this.argv;
    if (/^[@+]|^[^-].*:\d+$|^\w+:\/\//.test(file) && !existsSync(file))
      throw new TribError('usage', 'trib node starts a server, and takes no address of a cluster.', {
        hint: inspectHint(file),
      });
    const hint = phraseHint('node', file);
    if (hint !== undefined && !existsSync(file))
      throw new TribError(
        'usage',
        `trib node starts a server, and there is no configuration file "${file}".`,
        { hint },
      );
    const { main } = await import('../../node/main.ts');
    await main(this.argv);
  }
}
