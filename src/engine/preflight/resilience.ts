/** Warns of a plan that leaves the cluster less able to survive a failure. Pure. */
import { followFailovers } from '../../plan/follow-failovers.ts';
import { rolesAfter, rolesOf, weakenings } from '../../plan/resilience.ts';
import { allowMigration } from '../../runtime/temporary-settings.ts';
import { type Rule, serversOf } from './facts.ts';

export const resilienceRule: Rule = {
  name: 'resilience',
  holds: 'The cluster keeps its masters and replicas.',
  judge({ plan, topology, flows }) {
    // A repair names its own risks, and assigns slots by steps that the prediction does not model.
    if (plan.operation === 'fix') return undefined;
    const settingsOf = (id: string) => serversOf(flows).find((server) => server.id === id)?.settings;
    const staysMaster = (id: string): boolean => settingsOf(id)?.get(allowMigration) === 'no';
    const after = rolesAfter(followFailovers(plan, topology), topology, staysMaster);
    const messages = weakenings(rolesOf(topology), after, 'planned');
    return messages.length === 0 ? undefined : messages.map((message) => ({ outcome: 'warning', message }));
  },
};
