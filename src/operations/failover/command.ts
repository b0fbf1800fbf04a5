/** `trib failover`: promotes a replica to master. */

import { boolean, string } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { consentGiven, dataLossFlags, evictionFlags, planFlags } from '../../cli/flags.ts';

export class Failover extends TribCommand {
  static override group = { name: 'nodes', position: 5 } as const;
  static override summary = 'Promote a replica to master and wait until it has taken over.';
  static override description =
    'The master hands over to the replica, so no write is lost. Returns when all nodes agree that the replica owns the slots and the old master replicates from it. Exits 6 with the most likely reason if the failover does not complete.\n\nWith --away-from or --spread, trib chooses replicas that are in sync and promotes them one after the other. The zone of a node is its availability-zone setting.';
  static override usage = 'failover HOST:PORT REPLICA|--away-from HOST|--spread';
  static override examples = [
    '<%= config.bin %> failover 127.0.0.1:7000 8f30',
    '<%= config.bin %> failover 127.0.0.1:7000 127.0.0.1:7004 --force',
    '<%= config.bin %> failover 10.0.0.1:6379 --away-from 10.0.0.2',
    '<%= config.bin %> failover 127.0.0.1:7000 --spread --dry-run',
    '<%= config.bin %> failover 127.0.0.1:26379 --master mymaster',
  ];
  static override strict = false;
  static override flags = {
    force: boolean({
      summary:
        'Promote without the master, which may be down. Writes that the replica has not received are lost.',
      exclusive: ['takeover'],
    }),
    takeover: boolean({
      summary:
        'Also promote without the votes of the other masters, for a cluster that has lost its majority.',
    }),
    'away-from': string({
      summary: 'Replace every master on this host or in this zone by a replica elsewhere.',
      helpValue: 'HOST|ZONE',
      exclusive: ['spread', 'force', 'takeover', 'master'],
    }),
    spread: boolean({
      summary: 'Distribute the masters evenly over zones and hosts, with the fewest failovers.',
      exclusive: ['force', 'takeover', 'master'],
    }),
    master: string({
      summary: 'Name of the master, if the Sentinels watch several.',
      helpValue: 'NAME',
    }),
    ...evictionFlags,
    ...dataLossFlags,
    ...planFlags,
    yes: consentGiven,
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Failover);
    const { runFailover } = await import('./cli.ts');
    await runFailover(this.wordsOf(raw), flags, (endpoints) => this.session(flags, endpoints));
  }
}
