import {
  type Account,
  check,
  type Finding,
  type Preflight,
  type Remedy,
  type RuleResult,
  startNode,
  type TribEvent,
} from 'trib';
import { startCluster, type TestCluster } from 'trib/testing';

export async function countProblems(cluster: TestCluster): Promise<number> {
  for await (const event of check({ seeds: cluster.addresses }))
    if (event.type === 'checked') return event.findings.length;
  return 0;
}

export async function start(): Promise<number> {
  await using cluster = await startCluster({ masters: 3, replicas: 1, clock: 'manual' });
  const node = await startNode({ anyPort: true, config: { appendonly: 'no' } });
  await node.close();
  return countProblems(cluster);
}

/** Advice reaches a program as strings. */
export function textsOf(event: TribEvent): (string | undefined)[] {
  const ofRemedy = ({ text, command }: Remedy) => [text, command];
  const ofFinding = ({ message, cure, remedies = [] }: Finding) => [
    message,
    cure,
    ...remedies.flatMap(ofRemedy),
  ];
  const ofResult = ({ rule, message, remedy }: RuleResult) => [rule, message, remedy];
  if (event.type === 'checked') return event.findings.flatMap(ofFinding);
  if (event.type === 'preflight') return (event satisfies Preflight).results.flatMap(ofResult);
  if (event.type === 'accounted') return [(event satisfies Account).doubt];
  return event.type === 'note' ? [event.message] : [];
}
