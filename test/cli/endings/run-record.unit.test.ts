import { describe, expect, it } from 'vitest';
import { textWithAccess } from '../../../src/cli/access/advised-access.ts';
import { explain } from '../../../src/cli/endings/explain.ts';
import { commandsToContinue } from '../../../src/cli/endings/rest.ts';
import { RunRecord } from '../../../src/cli/endings/run-record.ts';
import { SavedPlans } from '../../../src/cli/runs/saved-plans.ts';
import type { Session } from '../../../src/cli/session.ts';
import { TribError, wholeHint } from '../../../src/core/errors.ts';
import { plainText } from '../../../src/core/render.ts';
import { Conflict } from '../../../src/jobs/conflict.ts';
import { MoveStopped } from '../../../src/move/stop.ts';
import { defaultMoveOptions, PLAN_VERSION, type Plan, refTo } from '../../../src/plan/plan.ts';
import { KeysDiffer } from '../../../src/transfer/keys-differ.ts';
import { clusterOf, threeMasters } from '../../helpers/fakes/views.ts';

const topology = clusterOf(threeMasters);
const [first, second] = topology.nodes;
if (first === undefined || second === undefined) throw new Error('three masters');

/** Moves ten slots, of which the target already owns eight. */
const step = {
  kind: 'move-slots',
  source: refTo(first),
  target: refTo(second),
  slots: [{ first: 5459, last: 5468 }],
} as const;
const plan: Plan = {
  version: PLAN_VERSION,
  operation: 'reshard',
  seed: first.address,
  options: defaultMoveOptions,
  slots: 10,
  steps: [step],
};

/** Returns the hint after the plan has failed with `error`. */
function hintAfter(error: TribError, isTerminal: boolean): string {
  const session = {
    isTerminal,
    sides: { cluster: { addresses: [], settings: { tls: true } } },
  } as unknown as Session;
  const record = new RunRecord(undefined, new SavedPlans({ XDG_STATE_HOME: '/nonexistent' }));
  record.saw({ type: 'planned', plan, topology });
  record.saw({ type: 'step-started', index: 0, count: 1, step });
  const explained = explain(error, { record, session });
  return plainText(textWithAccess(wholeHint(explained), session.sides));
}

describe('an operation that ended early', () => {
  it('does not count slots that an earlier run moved as left', () => {
    expect(hintAfter(new TribError('failed', 'x'), true)).toContain('Stopped: 0 slots moved, 2 left.');
  });

  it('says that slots may be open, unless the move has said which', () => {
    const unknown = new TribError('connect', 'x', { hint: 'Is the port open?' });
    expect(hintAfter(unknown, false)).toContain('Slots may still be open');
    expect(hintAfter(new MoveStopped('failed', 'x'), false)).not.toContain('may still');
  });

  it('does not advise --replace after a failover of the source', () => {
    expect(hintAfter(new KeysDiffer('x', [], 'Merge them.', false), true)).not.toContain('--replace');
  });

  it('advises no command that would be refused or find nothing to do', () => {
    expect(hintAfter(new TribError('failed', 'x'), false)).toContain('trib fix');
    expect(hintAfter(new Conflict('x', { hint: 'Make a new plan.' }), false)).not.toContain('trib ');
    const session = { sides: { cluster: { addresses: [], settings: {} } } } as unknown as Session;
    const record = new RunRecord('plan.json', new SavedPlans({}));
    record.saw({ type: 'planned', plan, topology });
    expect(commandsToContinue({ record, session }, [step])).toEqual(['trib apply plan.json --yes']);
    expect(
      commandsToContinue({ record, session }, [{ kind: 'wait-agreement', nodes: [], roles: false }]),
    ).toEqual([]);
  });

  it('shows how to continue in spite of conflicting keys', () => {
    const conflict = new KeysDiffer('x', [], 'Delete the wrong copies.');
    const command = 'To keep the values of the source:\n  trib fix 127.0.0.1:7001 --replace --tls\n';
    expect(hintAfter(conflict, true)).toContain(command);
    expect(hintAfter(conflict, false)).toContain(command);
    expect(hintAfter(new TribError('failed', 'x'), true)).not.toContain('--replace');
  });
});
