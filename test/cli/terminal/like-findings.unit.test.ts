import { describe, expect, it } from 'vitest';
import { readerOf } from '../../../src/cli/access/advised-access.ts';
import { arrange } from '../../../src/cli/endings/ending.ts';
import type { Session } from '../../../src/cli/session.ts';
import { plainPaint, signsFor } from '../../../src/cli/views/style.ts';
import { checkLines } from '../../../src/cli/views/terminal/health.ts';
import { explainInParts } from '../../../src/cluster/findings/diagnosis.ts';
import { finding } from '../../../src/cluster/findings/finding.ts';
import { findProblems } from '../../../src/cluster/findings/health.ts';
import { mergeLikeFindings } from '../../../src/cluster/findings/like-findings.ts';
import { summarizeMissing } from '../../../src/cluster/model/readiness.ts';
import type { Topology } from '../../../src/cluster/model/topology.ts';
import { hintText } from '../../../src/core/advice.ts';
import { plainText, remediesFor, rendered } from '../../../src/core/render.ts';
import { adaptedFor } from '../../../src/events/shown-events.ts';
import { clusterOn, type Member, topologyOf, viewOf } from '../../helpers/fakes/views.ts';

const session = { width: 80, paint: plainPaint, signs: signsFor({}), isTerminal: true } as Session;
const reader = readerOf({ cluster: { addresses: [], settings: { tls: true } } });

/** 12 shards on the hosts 0 to 2, each replica on the host after its master. The first `elected` shards have failed over. */
function withoutHosts(lost: readonly number[], elected = 0): Topology {
  const on = (host: number, number: number): Member => ({
    number,
    host: `10.0.0.${host % 3}`,
    ...(lost.includes(host % 3) && { link: 'disconnected' }),
  });
  const border = (shard: number): number => Math.floor((16384 * shard) / 12);
  const members = Array.from({ length: 12 }, (_, shard): Member[] => {
    const [master, replica] = [on(shard, shard), on(shard + 1, shard + 12)];
    const slots = `${border(shard)}-${border(shard + 1) - 1}`;
    if (master.link && shard < elected) return [master, { ...replica, slots }];
    return [
      { ...master, slots },
      { ...replica, replicaOf: shard },
    ];
  }).flat();
  const dead = members.filter(({ link }) => link);
  const views = members
    .filter(({ link }) => !link)
    .map(({ number, replicaOf }) =>
      viewOf(number, members, {
        keyCount: 9,
        info: new Map(),
        masterLinkUp: !dead.some((one) => one.number === replicaOf),
        replication: { downSeconds: 1 },
      }),
    );
  return topologyOf(
    views,
    dead.map(({ host = '', number }) => ({ address: { host, port: 7000 + number }, reason: 'refused.' })),
  );
}

function screenOf(topology: Topology): { rows: number; text: string; next: string } {
  const findings = findProblems(topology).map((one) => adaptedFor(reader, one));
  const lines = checkLines({ topology, findings, reports: [], moves: [] }, session).map(plainText);
  const text = lines.join(' ').replace(/ +/g, ' ');
  return { rows: lines.length, text, next: text.split('Next, ')[1] ?? '' };
}

describe('check after a lost host', () => {
  it('fits one screen before the elections, and ends with the wait', () => {
    const { rows, text, next } = screenOf(withoutHosts([1]));
    expect(rows).toBeLessThan(24);
    expect(text).toContain('4 masters on host 10.0.0.1 do not answer');
    expect(text).toContain('if it returns without its data, its replicas delete theirs');
    expect(text).toContain('trib del-node 10.0.0.0:7000 NODE --tls');
    expect(next).toMatch(/trib wait 10.0.0.0:7000 --tls$/);
  });

  it('ends with the wait for the last election', () => {
    expect(screenOf(withoutHosts([1], 9)).next).toContain('trib wait');
  });

  it('ends with the start and its caution after the elections', () => {
    expect(screenOf(withoutHosts([1], 12)).next).toMatch(/Start them again, after you have copied .* has\.$/);
  });

  it('keeps each promotion and the loss without a majority, and does not end with the loss', () => {
    const { text, next } = screenOf(withoutHosts([1, 2]));
    expect(next.match(/--takeover/g)).toHaveLength(4);
    expect(text).toMatch(
      /No node that answers has a copy.*Copy the files of all first.*discards the keys of slots/,
    );
    expect(next).not.toContain('trib fix');
  });
});

it('shows 30 like warnings by one example', () => {
  const { rows, text } = screenOf(clusterOn(Array.from({ length: 30 }, (_, at) => [at % 3, at % 3])));
  expect(rows).toBeLessThan(12);
  expect(text).toContain('Similar for 29 more nodes: ');
});

it('names a shared zone, and merges no finding about data', () => {
  const topology = clusterOn([[1], [2], [3], [4]], (host) => ({ zone: host < 4 ? 'a' : 'b' }));
  const findings = (['master-lost-data', 'many-clients'] as const).flatMap((kind) =>
    topology.nodes.slice(0, 3).map((node) => finding(kind, 'error', 'Bad.', [node])),
  );
  const subjects = mergeLikeFindings(topology, findings).map(({ merged }) => merged?.subject);
  expect(subjects).toEqual([undefined, undefined, undefined, '3 nodes in zone a']);
});

it('gives each cause of a refusal its steps, and merges only for terminals', () => {
  const topology = withoutHosts([1], 12);
  const hint = remediesFor(reader, explainInParts(topology, findProblems(topology)));
  expect(rendered(hintText(hint)).match(/del-node/g)).toHaveLength(8);
  expect(
    arrange(
      'No.',
      hint.flatMap((remedy) => remedy.brief ?? remedy),
      '',
    )
      .next.map(rendered)
      .join()
      .match(/NODE --tls/g),
  ).toHaveLength(2);
});

it('counts the nodes that a wait lacks, each once', () => {
  const lines = summarizeMissing(['ok', 'converged', 'replicas'], withoutHosts([1]), new Map());
  expect(lines.map((line) => rendered(line).split(':')[0])).toEqual([
    '4 masters do not answer',
    '4 replicas do not answer',
    '4 replicas are not up to date',
  ]);
});
