import { describe, expect, it } from 'vitest';
import { readerOf } from '../../../src/cli/access/advised-access.ts';
import type { Settings } from '../../../src/cli/access/settings.ts';
import { plainPaint, signsFor } from '../../../src/cli/views/style.ts';
import { type Checked, problemLines, problemsOf } from '../../../src/cli/views/terminal/problems.ts';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { adaptedFor } from '../../../src/events/shown-events.ts';
import type { MovingSlots } from '../../../src/plan/job-reports.ts';
import { clusterOf, idOf, mastersWith, topologyOf, viewOf } from '../../helpers/fakes/views.ts';

const session = { width: 80, paint: plainPaint, signs: signsFor({}), isTerminal: true };

function linesOf(topology: Topology, moves: readonly MovingSlots[] = [], settings: Settings = {}): string[] {
  const reader = readerOf({ cluster: { addresses: [], settings } });
  const findings = findProblems(topology).map((one) => adaptedFor(reader, one));
  const look: Checked = { topology, findings, reports: [], moves };
  return problemLines(problemsOf(look), session);
}

/** Opens slots 0 to 99 between the first two masters, except every tenth. */
const open = Array.from({ length: 100 }, (_, slot) => slot).filter((slot) => slot % 10 !== 9);
const half = mastersWith(
  `0-5460 ${open.map((slot) => `[${slot}->-${idOf(2)}]`).join(' ')}`,
  `5461-10922 ${open.map((slot) => `[${slot}-<-${idOf(1)}]`).join(' ')}`,
  '10923-16383',
);

describe('problems on a terminal', () => {
  it('show one entry for all open slots between two masters, with the command that fixes them', () => {
    expect(linesOf(clusterOf(half)).slice(0, 4)).toEqual([
      '✘ The move of 90 slots (0-8, 10-18, 20-28, 30-38, 40-48 and 5 more ranges) from',
      '  127.0.0.1:7001 to 127.0.0.1:7002 is not finished.',
      '  → Finish or cancel the move: trib fix 127.0.0.1:7001',
      '• Masters without a replica: 127.0.0.1:7001, 127.0.0.1:7002, 127.0.0.1:7003.',
    ]);
  });

  it('do not include slots that are moving right now', () => {
    const [source, target] = [7001, 7002].map((port) => ({ host: '127.0.0.1', port }));
    if (source === undefined || target === undefined) throw new Error('two addresses');
    const slots = [{ first: 0, last: 98 }];
    const byOthers = linesOf(clusterOf(half), [{ source, target, slots, job: null }]);
    expect(byOthers[0]).toBe('• Moving 99 slots (0-98) from 127.0.0.1:7001 to 127.0.0.1:7002');
    expect(byOthers.join()).not.toContain('✘');
  });

  it('show an unreachable node once, without its consequences', () => {
    const members = [
      { number: 1, slots: '0-5460' },
      { number: 2, slots: '5461-10922' },
      { number: 3, slots: '10923-16383', flags: 'fail', link: 'disconnected' as const },
      { number: 4, replicaOf: 3, epoch: 3 },
    ];
    const views = [1, 2, 4].map((number) =>
      viewOf(number, members, {
        state: 'fail',
        masterLinkUp: false,
        keyCount: 9,
        replication: { downSeconds: 5 },
      }),
    );
    const silence = { address: { host: '127.0.0.1', port: 7003 }, reason: 'connection refused.' };
    const lines = linesOf(topologyOf(views, [silence]));
    expect(lines.filter((line) => /^\S/.test(line))).toEqual([
      '✘ Master 127.0.0.1:7003 (slots 10923-16383) is unreachable: connection refused.',
      expect.stringMatching(/^! Masters without a replica/),
    ]);
    expect(lines).toContain('    trib fix 127.0.0.1:7001 --fix-with-unreachable-masters');
  });

  it('show that a lone node is not in a cluster', () => {
    const alone = clusterOf([{ number: 1 }], { state: 'fail' });
    expect(linesOf(alone)[0]).toBe('✘ Node 127.0.0.1:7001 is not in a cluster yet.');
  });

  it('show commands with the connection flags of this run', () => {
    expect(linesOf(clusterOf(half), [], { tls: true })).toContain(
      '  → Finish or cancel the move: trib fix 127.0.0.1:7001 --tls',
    );
  });
});

describe('findings', () => {
  it('have a cure if one exists', () => {
    const broken = clusterOf(mastersWith('0-100', '100-200'), { state: 'fail' });
    const found = findProblems(broken);
    expect(found.length).toBeGreaterThan(3);
    expect(found.filter(({ cure }) => cure === undefined)).toEqual([]);
  });
});
