/** Says that a move can change the roles in the shard of a target, and holds a repair to --no-promote. Pure. */

import { seedsOf } from '../cluster/remedies/remedy.ts';
import { advice } from '../core/advice.ts';
import { say } from '../core/text.ts';
import { operationTraits } from '../plan/operation-traits.ts';
import { describeStep, stepsOf } from '../plan/steps/kinds.ts';
import { hasReplica } from './durability.ts';
import { note, type Rule, refused } from './rule.ts';

export const promotionRule: Rule = {
  name: 'promotion',
  judge(facts) {
    const { plan, flows } = facts;
    if (plan.options.noPromote === true)
      return stepsOf(operationTraits[plan.operation].choosesSuccessors ? plan.steps : [], 'failover').map(
        (step) =>
          refused(
            say`The repair has to ${describeStep(step)}, which --no-promote forbids.`,
            say`To allow it: ${advice`trib fix ${seedsOf(plan)}`}`,
          ),
      );
    const receivers = flows.flatMap(({ step, source, target }) => {
      if (step.kind === 'roll-back') return [source ?? target, target];
      return step.kind === 'move-slots' ? target : [];
    });
    return receivers.some((server) => hasReplica(server, facts))
      ? [
          {
            ...note('If a target fails, trib may promote its replica. --no-promote forbids that.'),
            brief: '',
          },
        ]
      : [];
  },
};
