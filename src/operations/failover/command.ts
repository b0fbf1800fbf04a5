/** `trib failover`: promotes a replica to master. */

import { boolean, string } from '@oclif/core/flags';
import { takeCluster } from '../../cli/access/seeds.ts';
import { TribCommand } from '../../cli/base-command.ts';
import { consentGiven, dataLossFlags, evictionFlags, planFlags } from '../../cli/flags/shared.ts';
import { type NodeArgument, nodeIn } from '../../cli/questions/choose-node.ts';
import { operateOrContinue } from '../../cli/runs/repeated.ts';
import { refuseStrayNode } from '../../cli/usage/stray-words.ts';
import { refuseMore } from '../../cli/usage/words.ts';
import { TribError } from '../../core/errors.ts';
import { withZonesFile, zonesFlags } from '../topology/zones-flag.ts';
import { output, placementOutput } from './lines.ts';
import { failover } from './run.ts';
import { wayOf } from './way.ts';

const usage = 'failover HOST:PORT REPLICA [--force|--takeover]';

const replicaArgument: NodeArgument = {
  missing: 'Missing REPLICA, the replica to promote.',
  usage,
  question: 'Which replica do you want to promote?',
  fits: ({ role }) => role === 'replica',
  none: 'The cluster has no replicas.',
};

export class Failover extends TribCommand {
  static override group = { name: 'nodes', position: 7 } as const;
  static override summary = 'Promote a replica to master and wait until it has taken over.';
  static override description =
    'The master hands over to the replica, so no write is lost. Returns when all nodes that the replica reaches agree that it owns the slots and the old master replicates from it. Exits 6 with the most likely reason if the failover does not complete.\n\nWith --away-from or --spread, trib chooses replicas that are in sync and promotes them one after the other. The zone of a node comes from --zones, or else from its availability-zone setting.';
  static override usage = 'failover HOST:PORT REPLICA|--away-from HOST|--spread';
  static override examples = [
    '<%= config.bin %> failover 127.0.0.1:7000 8f30',
    '<%= config.bin %> failover 127.0.0.1:7000 127.0.0.1:7004 --force',
    '<%= config.bin %> failover 10.0.0.1:6379 --away-from 10.0.0.2',
    '<%= config.bin %> failover 127.0.0.1:7000 --spread --dry-run',
    '<%= config.bin %> failover 127.0.0.1:26379 --master mymaster',
  ];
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
    ...zonesFlags,
    ...evictionFlags,
    ...dataLossFlags,
    ...planFlags,
    yes: consentGiven,
  };

  override async run(): Promise<void> {
    const { flags, words, followers } = await this.read(Failover);
    refuseStrayNode(followers, 'away-from', 'Run the command once for each.');
    const awayFrom = flags['away-from'];
    const isPlacement = flags.spread || awayFrom !== undefined;
    const fallbacks = { asks: this.mayAsk(flags), asksForRest: true };
    const { cluster, rest } = await takeCluster(words, isPlacement ? 0 : 1, fallbacks);
    const [replica, ...others] = rest;
    refuseMore(others, usage);
    if (isPlacement && replica !== undefined)
      throw new TribError('usage', '--away-from and --spread choose the replicas. Leave out REPLICA.');
    const session = await withZonesFile(await this.session(flags, cluster), flags, {
      choosesNodes: isPlacement,
    });
    const request = () => ({
      words: ['failover', replica, awayFrom, flags.spread, flags.force, flags.takeover],
    });
    const isNamed = isPlacement || replica !== undefined;
    const setup = {
      output: isPlacement ? placementOutput(awayFrom) : output,
      flags,
      request: isNamed ? request : undefined,
    };
    await operateOrContinue(session, setup, failover, {
      waitsForSeed: !flags.force && !flags.takeover,
      ofGroup: () => {
        if (isPlacement)
          throw new TribError('usage', '--away-from and --spread are only for clusters, not for Sentinels.');
        if (flags.plan !== undefined)
          throw new TribError('usage', 'A failover by Sentinels has no plan to save. Leave out --plan.');
        return { replica, master: flags.master, force: flags.force || flags.takeover };
      },
      request: async (topology) => {
        if (isPlacement) return awayFrom === undefined ? { spread: true } : { awayFrom };
        if (flags.master !== undefined)
          throw new TribError('usage', '--master is only for Sentinels; REPLICA says which master this is.');
        const replicaId = await nodeIn(rest, session, replicaArgument)(topology);
        return { replicaId, way: wayOf(flags) };
      },
    });
  }
}
