/** Chooses how to find the most used keys, and says why a master cannot take part. */

import type { ClientPool } from '../../../client/pool.ts';
import { type ClusterNode, nameOfNode } from '../../../cluster/model/topology.ts';
import { redisCli } from '../../../cluster/remedies/remedy.ts';
import { memoryOf } from '../../../cluster/settings/memory.ts';
import { minBy } from '../../../core/collections.ts';
import { say, type Text } from '../../../core/text.ts';
import type { HeatMethod } from '../../../plan/key-reports.ts';
import { askEachNode, patiently } from '../../../survey/each-node.ts';
import { askHotkeys, type HotkeysState } from './hotkeys.ts';

export interface Choice {
  /** Undefined if no master offers one. */
  readonly method: HeatMethod | undefined;
  readonly able: readonly ClusterNode[];
  readonly unavailable: readonly { readonly node: string; readonly reason: Text }[];
  /** The most telling reason among those of `unavailable`. */
  readonly obstacle?: Text;
}

interface Offer {
  readonly master: ClusterNode;
  readonly hotkeys: HotkeysState;
  readonly hasLfu: boolean;
}

/** The figures of different methods cannot be ranked together, so it is the one that most masters offer. */
export async function chooseMethod(pool: ClientPool, masters: readonly ClusterNode[]): Promise<Choice> {
  const { answers, unavailable } = await askEachNode(
    pool,
    masters,
    async (client, master): Promise<Offer> => {
      const [hotkeys, info] = await Promise.all([askHotkeys(client), client.info('memory', patiently)]);
      return { master, hotkeys, hasLfu: memoryOf(info).policy.endsWith('lfu') };
    },
  );
  const candidates: [HeatMethod, Offer[]][] = [
    ['hotkeys', answers.filter(({ hotkeys }) => hotkeys === 'free')],
    ['hotkeys-qps', answers.filter(({ hotkeys }) => hotkeys === 'tracking')],
    ['lfu', answers.filter(({ hasLfu }) => hasLfu)],
  ];
  const [method, able = []] = minBy(candidates, ([, offers]) => -offers.length) ?? [];
  const lacking = answers.filter((offer) => !able.includes(offer));
  const telling = lacking.find(({ hotkeys }) => hotkeys !== 'missing');
  return {
    method: able.length > 0 ? method : undefined,
    able: able.map(({ master }) => master),
    unavailable: [
      ...unavailable,
      ...lacking.map((offer) => ({ node: nameOfNode(offer.master), reason: reasonOf(offer) })),
    ],
    obstacle:
      unavailable[0]?.reason ??
      (telling ? reasonOf(telling) : 'They lack HOTKEYS of Redis 8.6 or Valkey 9.2, and have no LFU policy.'),
  };
}

function reasonOf({ master, hotkeys, hasLfu }: Offer): Text {
  const inUse = 'HOTKEYS has a measurement of somebody else, or of a run that was killed.';
  const [stop, reset] = [redisCli(master, 'hotkeys', 'stop'), redisCli(master, 'hotkeys', 'reset')];
  switch (hotkeys) {
    case 'running':
      return say`${inUse} To end it: ${stop}\nThen, to delete its results: ${reset}`;
    case 'finished':
      return say`${inUse} To delete its results: ${reset}`;
    case 'denied':
      return 'HOTKEYS is denied. Give the ACL user +hotkeys.';
    case 'off':
      return "Valkey's HOTKEYS reports no keys. It needs the setting hotkeys-top-k above 0.";
    case 'missing':
      return `It lacks HOTKEYS${hasLfu ? '' : ' and has no LFU policy'}.`;
    default:
      return 'It counts in another way than the other masters. Measure it alone, with --node.';
  }
}
