/** Tests that each remedy of `trib check` for a healthy cluster works, and removes its finding. */

import { crc32 } from 'node:zlib';
import { divideSlots } from '../../../src/cluster/placement/new-cluster.ts';
import type { Finding } from '../../../src/index.ts';
import { formCluster, type Member } from '../../../src/node/cluster/bus/form.ts';
import { wordsOfLine } from '../../helpers/programs/printed-commands.ts';
import { Cluster } from '../servers/cluster.ts';
import { startTrib } from '../world/trib.ts';
import { simulate, type World, type WorldOptions } from '../world/world.ts';

/** The masters, and then their replicas, take turns among the hosts. */
export interface Shape {
  readonly shards: number;
  readonly replicas: number;
  readonly hosts: number;
}

const oneToSix = [1, 2, 3, 4, 5, 6];

/** A shape with more hosts than nodes would repeat another one, and is left out. */
export const shapes: readonly Shape[] = oneToSix
  .flatMap((shards) =>
    [0, 1, 2].flatMap((replicas) => oneToSix.map((hosts) => ({ shards, replicas, hosts }))),
  )
  .filter((shape) => shape.hosts <= sizeOf(shape));

export const nameOf = ({ shards, replicas, hosts }: Shape): string =>
  `shards ${shards}, replicas ${replicas}, hosts ${hosts}`;

export function shapeNamed(name: string): Shape {
  const found = shapes.find((shape) => nameOf(shape) === name);
  if (found === undefined) throw new Error(`There is no case "${name}".`);
  return found;
}

function sizeOf({ shards, replicas }: Shape): number {
  return shards * (1 + replicas);
}

/** This is enough for a replica of each of six masters, or for two more shards of three nodes. */
const spareCount = 6;

/** Returns what is wrong with the remedies. Each is followed on a cluster of its own. */
export async function tryShape(shape: Shape, options?: WorldOptions): Promise<string[]> {
  const faults: string[] = [];
  for (let at = 0, count = 1; at < count; at++) {
    const work = async (world: World): Promise<void> => {
      await using cluster = await start(world, shape);
      const findings = await check(world, cluster);
      faults.push(...findings.filter(({ severity }) => severity === 'error').map(({ message }) => message));
      const advised = findings.filter(({ remedies = [] }) => remedies.length > 0);
      const groups = [...Map.groupBy(advised, ({ cure }) => cure).values()];
      count = groups.length;
      const fault = await follow(world, cluster, groups[at] ?? []);
      if (fault !== undefined) faults.push(fault);
    };
    await simulate(crc32(nameOf(shape)), work, options);
  }
  return faults;
}

/** Each spare node has a host of its own, as if the operator had ordered a new machine. */
async function start(world: World, shape: Shape): Promise<Cluster> {
  const size = sizeOf(shape);
  const cluster = await Cluster.start(world, {
    ...{ count: size + spareCount, version: 'valkey-8.1', nodeTimeoutMs: 2000, hasAof: false, databases: 1 },
    hosts: size + spareCount,
    hostOf: (index) => (index < size ? index % shape.hosts : index),
    config: { 'repl-diskless-sync-delay': '0' },
  });
  const ranges = divideSlots(shape.shards);
  const members: Member[] = [];
  for (const [index, { core }] of cluster.all.slice(0, size).entries())
    members.push({ core, slots: ranges.slice(index, index + 1), master: members[index % shape.shards] });
  formCluster(members);
  await world.sleep(3000);
  await cluster.untilQuiet();
  return cluster;
}

async function check(world: World, { members, all }: Cluster): Promise<Finding[]> {
  // A single master knows no other node, and so does not count as a member.
  const seed = members[0] ?? all[0];
  const { stdout } = await startTrib(world, ['check', `${seed?.address}`, '--json']).exited;
  return (JSON.parse(stdout) as { findings: Finding[] }).findings;
}

/** Identifies a finding across checks, while the list of its nodes changes. */
function subjectOf({ kind, message, nodes }: Finding): string {
  if (kind === 'replica-beside-master') return `${kind} ${nodes[0]}`;
  return kind === 'majority-at-risk' ? `${kind} ${message.split(' fails')[0]}` : kind;
}

/** Returns a number that falls with each step towards the end of the finding. */
function distanceOf({ kind, nodes }: Finding): number {
  return kind === 'no-failover-majority' ? 3 - nodes.length : nodes.length;
}

/**
 * Follows the remedies that the findings share, and returns what is wrong with them. A remedy that says "until" is
 * repeated as long as it makes progress, so the distance of the finding bounds the rounds.
 */
async function follow(
  world: World,
  cluster: Cluster,
  findings: readonly Finding[],
): Promise<string | undefined> {
  const subjects = findings.map(subjectOf);
  const spares = cluster.all.slice(-spareCount).map(({ address }) => address);
  for (let [finding] = findings; finding !== undefined;) {
    const { kind, cure, remedies = [] } = finding;
    const fault = (what: string): string => `${kind}: ${cure} ${what}`;
    const steps = remedies.filter(({ alternative }) => !alternative);
    for (const { command = '' } of steps) {
      const line = command.replaceAll('NEW_HOST:PORT', (placeholder) => spares.shift() ?? placeholder);
      if (!line.startsWith('trib ') || /[A-Z]{4}/.test(line)) return fault('It cannot be filled in.');
      const { code, stderr } = await startTrib(world, [...wordsOfLine(line).slice(1), '--yes']).exited;
      if (code !== 0) return fault(`It exits with ${code}: ${stderr}`);
    }
    await world.sleep(3000);
    const left = (await check(world, cluster)).find((one) => subjects.includes(subjectOf(one)));
    const mayRepeat = steps.some(({ text }) => /\buntil\b/.test(text));
    if (left !== undefined && !(mayRepeat && distanceOf(left) < distanceOf(finding)))
      return fault(`It leaves: ${left.message}`);
    finding = left;
  }
  return undefined;
}
