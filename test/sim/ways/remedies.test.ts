/** A sample of the search `remedies`. */
import { expect, it } from 'vitest';
import { slowIt } from '../../tiers/slow.ts';
import { shapeNamed, tryShape } from './follow-remedies.ts';

const title = 'Each remedy of check works, and removes its finding: %s';

async function followsRemedies(name: string): Promise<void> {
  expect(await tryShape(shapeNamed(name))).toEqual([]);
}

it.each(['shards 1, replicas 2, hosts 2', 'shards 3, replicas 0, hosts 2', 'shards 3, replicas 1, hosts 3'])(
  title,
  followsRemedies,
);

slowIt.each([
  'shards 1, replicas 1, hosts 1',
  'shards 2, replicas 1, hosts 2',
  'shards 3, replicas 1, hosts 2',
  'shards 3, replicas 2, hosts 2',
  'shards 4, replicas 1, hosts 3',
  'shards 6, replicas 0, hosts 2',
])(title, followsRemedies);
