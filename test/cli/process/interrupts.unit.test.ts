import { afterEach, describe, expect, it, vi } from 'vitest';
import { Interrupts } from '../../../src/cli/process/interrupts.ts';
import { rendered } from '../../../src/core/render.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import { output as failover } from '../../../src/operations/failover/lines.ts';

const started = { type: 'step-started', step: { kind: 'failover' } } as TribEvent;

/** What a failover says at two signals after these events. */
function saidAfter(...events: TribEvent[]): string[] {
  const said: string[] = [];
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never);
  const on = vi.spyOn(process, 'on').mockReturnValue(process);
  const interrupts = new Interrupts({
    texts: failover.stop,
    show: (text) => said.push(text),
    showEnd: (text) => said.push(rendered(text)),
  });
  interrupts.listen();
  for (const event of events) interrupts.saw(event);
  const onSignal = on.mock.calls[0]?.[1];
  onSignal?.('SIGINT');
  expect([interrupts.signal.aborted, exit.mock.calls]).toEqual([true, []]);
  onSignal?.('SIGINT');
  expect(exit.mock.calls).toEqual([[130]]);
  return said;
}

describe('Ctrl-C', () => {
  afterEach(() => vi.restoreAllMocks());

  it('warns of lost writes before and after it abandons a failover by Sentinels', () => {
    expect(saidAfter(started, { type: 'failover-started', master: 'mymaster' })).toEqual([
      expect.stringContaining('writes can then be lost'),
      expect.stringContaining('what the old master accepts until they make it a replica is lost'),
    ]);
  });

  it('promises no cancel once MIGRATE has taken over from atomic migrations', () => {
    const migrated = { type: 'progress', state: 'success' } as TribEvent;
    const [stopping] = saidAfter(started, migrated, { type: 'keys-moved', slot: 1, keys: 1 });
    expect(stopping).toContain('Finishing the slots');
  });

  it('does not speak of Sentinels in a cluster', () => {
    expect(saidAfter(started).join()).not.toContain('Sentinels');
  });
});
