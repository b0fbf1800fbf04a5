/** Causes a fault when a condition holds, and fails the test if it never does. */
import { expect, onTestFinished } from 'vitest';
import { RunRecord } from '../../../src/cli/endings/run-record.ts';
import type { TribEvent } from '../../../src/events/events.ts';
import type { Step } from '../../../src/plan/plan.ts';
import type { Server } from '../servers/server.ts';
import type { SimSocket } from '../world/socket.ts';
import { world } from './faults.ts';
import { runAs } from './run-as.ts';

/** Calls the listener whenever its condition holds, until the end of the test. */
export type Moment = (listener: () => void) => void;

/** Causes the fault once. The result asserts that the moment has come, and waits for the fault to end. */
export function strike<T>(moment: Moment, fault: () => T): () => Promise<T> {
  const { owner } = world().scheduler;
  let hasStruck = false;
  let result: T;
  moment(() => {
    if (hasStruck) return;
    hasStruck = true;
    result = runAs(owner, fault);
  });
  return async () => {
    expect(hasStruck, 'the moment of the fault has come').toBe(true);
    return result;
  };
}

/** Before any packet arrives for which the condition holds. */
export function when(holds: (to: SimSocket, packet: Buffer) => boolean): Moment {
  return (listener) => onTestFinished(world().network.watch((to, packet) => holds(to, packet) && listener()));
}

/** Before the node executes a request with this word. */
export function atRequest(node: Server, word: string): Moment {
  return when((to, packet) => to.localPort === node.port && packet.includes(`\n${word}\r`));
}

function atEvent(holds: (event: TribEvent) => boolean): Moment {
  return (listener) => {
    const { saw } = RunRecord.prototype;
    RunRecord.prototype.saw = function (event) {
      if (holds(event)) listener();
      saw.call(this, event);
    };
    onTestFinished(() => {
      RunRecord.prototype.saw = saw;
    });
  };
}

export function atStep(kind: Step['kind']): Moment {
  return atEvent((event) => event.type === 'step-started' && event.step.kind === kind);
}

export const endOfSteps = atEvent(
  (event) => event.type === 'step-finished' && event.index === event.count - 1,
);

/** The second moment, once the first has come. */
export function inOrder(first: Moment, second: Moment): Moment {
  return (listener) => {
    let hasCome = false;
    first(() => {
      hasCome = true;
    });
    second(() => hasCome && listener());
  };
}
