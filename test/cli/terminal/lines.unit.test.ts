import { afterEach, describe, expect, it, vi } from 'vitest';
import { unknownFormat } from '../../../src/backup/unknown-format.ts';
import { messageLines } from '../../../src/cli/endings/terminal.ts';
import { Asker } from '../../../src/cli/questions/ask.ts';
import { Runner } from '../../../src/cli/runner.ts';
import type { Session } from '../../../src/cli/session.ts';
import { plainPaint, signsFor } from '../../../src/cli/views/style.ts';
import { planLines } from '../../../src/cli/views/terminal/plans.ts';
import { Progress } from '../../../src/cli/views/terminal/progress.ts';
import { endingOf } from '../../../src/cli/views/terminal/reports.ts';
import { paragraph } from '../../../src/cli/views/terminal/text.ts';
import { advice } from '../../../src/core/advice.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { wholeHint } from '../../../src/core/errors.ts';
import { asLines, plainText } from '../../../src/core/render.ts';
import { say, type Text } from '../../../src/core/text.ts';
import type { Finished } from '../../../src/events/events.ts';
import { output as delNodeOutput } from '../../../src/operations/del-node/lines.ts';
import { planDelNode } from '../../../src/operations/del-node/plan.ts';
import { output as failoverOutput } from '../../../src/operations/failover/lines.ts';
import { output as fixOutput } from '../../../src/operations/fix/lines.ts';
import { defaultMoveOptions, plainPlan } from '../../../src/plan/plan.ts';
import { clusterOf, idOf, threeMasters, topologyOf, viewOf } from '../../helpers/fakes/views.ts';
import { plain } from '../../helpers/programs/plain.ts';

const written: string[] = [];
const session = {
  mode: 'human',
  isTerminal: true,
  canAsk: false,
  width: 80,
  paint: plainPaint,
  signs: signsFor({}),
  cluster: { seeds: [] },
  connection: {},
  sides: { cluster: { addresses: [], settings: {} } },
  write: (text: string) => written.push(text),
  print: (...texts: Text[]) => written.push(asLines(texts)),
} as unknown as Session;
const finished: Finished = {
  type: 'finished',
  operation: 'failover',
  outcome: 'done',
  ok: true,
  slots: 0,
  keys: 0,
  tookMs: 32_000,
};

describe('lines on a terminal', () => {
  afterEach(() => {
    vi.restoreAllMocks();
    process.exitCode = 0;
  });

  it('show the backlog of a sync that has no lag yet', () => {
    const counts = { written: 70, deleted: 0, total: 50, onSource: 50, waiting: 9, refused: 0, lagMs: null };
    const line = new Progress(session, () => 0).saw({ type: 'sync-progress', phase: 'copying', ...counts });
    expect(plain(line)).toBe('Copying, 70 keys copied, 9 changes waiting');
  });

  it('say why a sync waits, until it advances', () => {
    const progress = new Progress(session, () => 0);
    const counts = { written: 7, deleted: 0, total: null, onSource: 7, waiting: 0, refused: 0 };
    const lineAt = (lagMs: number) =>
      progress.saw({ type: 'sync-progress', phase: 'following', ...counts, lagMs });
    lineAt(900);
    progress.saw({
      type: 'retrying',
      node: { host: '127.0.0.1', port: 7000 },
      reason: 'waiting for a replica',
    });
    expect(plain(lineAt(1200))).toBe('Following, lag 1.2 s: waiting for a replica');
    expect(plain(lineAt(100))).toBe('Following, lag 0.1 s, 7 keys copied');
  });

  it('say that trib gives way, as long as it does', () => {
    const progress = new Progress(session, () => 0);
    const lineWith = (...ports: number[]) => {
      progress.saw({
        type: 'giving-way',
        nodes: ports.map((port) => ({ host: '::1', port })),
        maxLoadPercent: 20,
      });
      return progress.saw({ type: 'progress', of: 'restore', unit: 'keys', done: 5, total: 10 });
    };
    expect(plain([lineWith(7000), lineWith()])).toEqual([
      expect.stringMatching(/5 keys {2}throttled$/),
      expect.stringMatching(/5 keys$/),
    ]);
  });

  it('do not count the time until the operator answers', async () => {
    const time = vi.spyOn(systemClock, 'monotonicMs').mockReturnValue(0);
    vi.spyOn(Asker.prototype, 'confirm').mockImplementation(async () => {
      time.mockReturnValue(30_000);
      return true;
    });
    const topology = clusterOf(threeMasters);
    const plan = planDelNode(clusterOf([...threeMasters, { number: 4 }]), {
      nodeId: idOf(4),
      drain: false,
      options: defaultMoveOptions,
    });
    const runner = new Runner(session, { output: failoverOutput, question: 'Proceed?' });
    async function* operation() {
      await runner.options.approve?.(plan, topology);
      yield finished;
    }
    await runner.run(operation());
    expect(written.join('')).toBe('✔ The replica is now the master in 2.0 s\n');
  });

  it('do not call a cluster repaired that still has problems', () => {
    const fix: Finished = { ...finished, operation: 'fix', tookMs: 1000 };
    const plan = plainPlan('fix', { host: 'a', port: 1 }, [{ kind: 'wait-serving', nodes: [] }]);
    expect(plain(endingOf(fixOutput, fix))).toBe('There was nothing to repair; checked in 1.0 s');
    expect(plain(endingOf(fixOutput, fix, plan))).toBe('Repaired the cluster in 1.0 s');
    expect(plain(endingOf(fixOutput, { ...fix, ok: false }, plan))).toBe(
      'Repaired what was possible in 1.0 s',
    );
  });

  it.each([80, 40])('stay whole in a script or a sentence, at %i columns', (width) => {
    const hint = wholeHint(unknownFormat('/backups/dump.rdb', 99, 'a new type'));
    const screen = { ...session, width };
    expect(messageLines([hint], '', screen).join('\n')).toMatch(/^ +d=.* --port 6399$/m);
    expect(paragraph(`${'x'.repeat(width - 6)} trib sync --once`, screen)[1]).toBe('trib sync --once');
  });

  it('start a new line after a command that ends a sentence', () => {
    expect(paragraph(say`Wait: ${advice`trib wait`}. Or run ${advice`trib fix`}.`, session)).toEqual([
      'Wait: trib wait',
      'Or run trib fix',
    ]);
  });
});

describe('the plan to remove a node', () => {
  const members = [...threeMasters, { number: 4, replicaOf: 1, epoch: 1 }, { number: 5 }];
  const removal = (number: number, topology = clusterOf(members)): string => {
    const plan = planDelNode(topology, { nodeId: idOf(number), drain: false, options: defaultMoveOptions });
    const preview = delNodeOutput.terminal?.preview?.(plan, topology) ?? expect.unreachable();
    return planLines({ plan, topology: clusterOf(threeMasters) }, preview, session).join('\n');
  };

  it('adds no warning for a node that answers', () => {
    expect(removal(5)).not.toContain('!');
  });

  it.each([
    ['7.0.15', false],
    ['7.2.4', true],
  ])('names the commands that Redis %s gets, in a pipe too', (version, isHard) => {
    const topology = topologyOf(members.map(({ number }) => ({ ...viewOf(number, members), version })));
    const plan = planDelNode(topology, { nodeId: idOf(5), drain: false, options: defaultMoveOptions });
    for (const text of [
      removal(5, topology),
      String(delNodeOutput.pipe?.planned?.(plan, topology)?.map(plainText)),
    ]) {
      expect(text).toMatch(/RESET.*KILL.*SAVE.*BGREWRITEAOF.*SAVECONFIG/s);
      expect(text.includes('RESET HARD')).toBe(isHard);
    }
  });

  it('warns if the node cannot be reset', () => {
    const silence = { address: { host: '127.0.0.1', port: 7005 }, reason: 'connection refused' };
    const views = [1, 2, 3, 4].map((number) => viewOf(number, members));
    expect(removal(5, topologyOf(views, [silence]))).toContain('! 127.0.0.1:7005 does not answer');
  });
});
