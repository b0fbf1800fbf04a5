/** `trib acl`: compares the ACL users of all nodes, and copies those of one node to the others. */

import { string as argument } from '@oclif/core/args';
import { boolean, string } from '@oclif/core/flags';
import { clusterOf } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { planFlags, skipFlags } from '../../cli/flags/shared.ts';
import { refuseFlags, wrongWords } from '../../cli/usage/words.ts';
import { say } from '../../core/text.ts';
import { diffOutput, output } from './lines.ts';
import { aclDiff, aclSync } from './run.ts';

const syncFlags = {
  from: string({ summary: 'The node whose users are right: its address or ID.', helpValue: 'NODE' }),
  prune: boolean({ summary: 'Delete the users that this node lacks.' }),
  rewrite: boolean({ summary: 'Also save the configuration file of each node.' }),
  ...skipFlags,
  'dry-run': planFlags['dry-run'],
  plan: planFlags.plan,
};

export class AclCommand extends TribCommand {
  static override group = { name: 'contents', position: 4 } as const;
  static override summary = 'Compare the ACL users of all nodes, or copy those of one.';
  static override description =
    'diff lists the users that differ. It exits 1 if there are any, or if a node cannot be read.\n\nsync copies the users of one node by the hashes of their passwords, and saves them where a node has an aclfile. If a node refuses, the others get their old users back. It refuses to lock out replicas or its own user.';
  static override usage = 'acl diff HOST:PORT | sync HOST:PORT --from NODE';
  static override examples = [
    '<%= config.bin %> acl diff 127.0.0.1:7000',
    '<%= config.bin %> acl sync 127.0.0.1:7000 --from 127.0.0.1:7001 --prune',
  ];
  static override args = { action: argument({ summary: 'What to do.', options: ['diff', 'sync'] }) };
  static override flags = { ...syncFlags, yes: planFlags.yes };

  override async run(): Promise<void> {
    const { flags, words, given } = await this.read(AclCommand);
    const [action, ...addresses] = words;
    if (action === undefined) throw wrongWords('Missing the action: diff or sync.', AclCommand.usage);
    if (action === 'diff') {
      refuseFlags(Object.keys(syncFlags), given, 'trib acl sync');
      return this.operate(await this.readingSession(flags, addresses), { output: diffOutput }, aclDiff, {});
    }
    const { from, prune, rewrite, 'skip-unreachable': skipUnreachable } = flags;
    if (!from) throw wrongWords(say`Missing --from NODE, the node whose users are right.`, AclCommand.usage);
    const cluster = await clusterOf(addresses, { nodes: [from], asks: this.mayAsk(flags) });
    const session = await this.session(flags, cluster);
    const question = 'Do you want to change these users?';
    await this.operate(session, { output, flags, question }, aclSync, {
      from,
      prune,
      rewrite,
      skipUnreachable,
    });
  }
}
