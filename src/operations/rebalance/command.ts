/** `trib rebalance`: gives every master its share of slots, keys, memory or load. */

import { boolean, string } from '@oclif/core/flags';
import { TribCommand } from '../../cli/base-command.ts';
import { decimalNumber, guardFlags, planFlags, seconds } from '../../cli/flags.ts';
import { moveFlags } from '../../cli/move-flags.ts';
import { balanceUnits, isLoadUnit } from '../../plan/plan.ts';

const loadThresholdPercent = 10;

export class Rebalance extends TribCommand {
  static override group = { name: 'slots', position: 2 } as const;
  static override summary = 'Distribute slots, keys, memory or load evenly across masters.';
  static override description =
    'Each master gets a share in proportion to its weight. A master with weight 0 loses all its slots. Nothing moves while all masters are within --threshold of their share.\n\n- slots: every master gets its exact share, as with redis-cli.\n- keys, memory: as little as possible moves to bring all masters within the threshold. Memory is estimated with MEMORY USAGE of up to 16 keys of each slot.\n- cpu, network: the load of each slot is measured first, and the hottest slots move. This needs Valkey 8.0, Redis 8.2 or bundled nodes, with the counters of cluster-slot-stats-enabled turned on.\n\nThe command first waits until all nodes know each other, so masters that were just added are included. It asks for confirmation only on a terminal, because redis-cli never does.';
  static override usage = 'rebalance HOST:PORT';
  static override examples = [
    '<%= config.bin %> rebalance 127.0.0.1:7000 --use-empty-masters',
    '<%= config.bin %> rebalance 127.0.0.1:7000 --simulate',
    '<%= config.bin %> rebalance 127.0.0.1:7000 --weight 5b2c=2 --weight 10a4=0',
    '<%= config.bin %> rebalance 127.0.0.1:7000 --by memory --threshold 10',
    '<%= config.bin %> rebalance 127.0.0.1:7000 --by cpu --dry-run',
  ];
  static override strict = false;
  static override flags = {
    weight: string({
      summary: 'Weight of a master, 0 or more; 1 by default.',
      helpValue: 'NODE=NUMBER',
      multiple: true,
      multipleNonGreedy: true,
      delimiter: ',',
    }),
    by: string({
      summary: 'What to balance: slots, keys, memory, cpu (processor time) or network (traffic).',
      options: [...balanceUnits],
      default: 'slots',
      helpValue: 'UNIT',
    }),
    threshold: decimalNumber({
      summary: 'Maximum deviation of a master from its share, in percent; 10 with --by cpu and --by network.',
      helpValue: 'PERCENT',
      min: 0,
      max: 100,
      default: 2,
    }),
    measure: seconds({
      summary: 'How long to measure the load with --by cpu and --by network, 5 seconds by default.',
      min: 1,
      max: 3600,
    }),
    'use-empty-masters': boolean({ summary: 'Also move slots to masters that have none.' }),
    simulate: boolean({ summary: 'Same as --dry-run.' }),
    'auto-weights': boolean({ summary: 'Accepted for redis-trib.rb and ignored.' }),
    ...moveFlags,
    ...guardFlags,
    ...planFlags,
  };

  override async run(): Promise<void> {
    const { flags, raw } = await this.parse(Rebalance);
    const { runRebalance } = await import('./cli.ts');
    const by = balanceUnits.find((unit) => unit === flags.by) ?? 'slots';
    // Load changes every second and would always exceed a threshold of 2%.
    const isDefault = !this.givenFlags(raw).has('threshold');
    const threshold = isDefault && isLoadUnit(by) ? loadThresholdPercent : flags.threshold;
    await runRebalance(this.wordsOf(raw), { ...flags, by, threshold }, (endpoints) =>
      this.session(flags, endpoints),
    );
  }
}
