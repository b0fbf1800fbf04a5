/** Lists the failures of a small move: each family and engine × each victim × each way of failing and returning. */
import type { Random } from '../../../src/core/random.ts';
import { allWays, type Way } from '../servers/failure.ts';
import { families } from '../servers/families.ts';

const nodes = ['target', 'source', 'replica of target'] as const;
const nodesWithTrib = ['trib and target', 'trib and source', 'trib then target'] as const;

/**
 * "new target": it has no slots. "lag": its replica receives nothing from the moment on, and the failure comes a little
 * later. "early": the failure comes before the request is executed, not before its reply arrives. "writes": beside an application.
 * "durable" and "no copies": trib gets --durable or --no-durable; without either, MIGRATE keeps copies by default.
 */
const variants = [
  'new target',
  'lag',
  'early',
  'writes',
  'aof',
  'two databases',
  'no journal',
  'durable',
  'slow loading',
  'no copies',
] as const;

export type Variant = (typeof variants)[number];

export interface Case {
  readonly family: (typeof families)[number];
  readonly engine: 'migrate' | 'atomic';
  readonly victim: 'trib' | (typeof nodes)[number] | (typeof nodesWithTrib)[number];
  readonly way: Way;
  readonly variants: readonly Variant[];
  /** The request of trib at which it happens: "7" after the plan has begun, or "MIGRATE 2" for the second with that word. */
  readonly moment: string;
}

export type Kind = Omit<Case, 'variants' | 'moment'>;

const failures: readonly Pick<Case, 'victim' | 'way'>[] = [
  { victim: 'trib', way: 'stays dead' },
  ...nodes.flatMap((victim) => allWays.map((way) => ({ victim, way }))),
  ...nodesWithTrib.flatMap((victim) =>
    (
      [
        'restarts at once',
        'restarts and is failed over',
        'returns during the election',
        'restarts late',
        'stays dead',
        'loses power',
      ] as const
    ).map((way) => ({
      victim,
      way,
    })),
  ),
];

/** The bundled node has only Valkey's atomic migration. That of Redis is tested on real servers. */
export const kinds: readonly Kind[] = [
  ...families.map((family) => ({ family, engine: 'migrate' as const })),
  { family: 'valkey-9.1' as const, engine: 'atomic' as const },
].flatMap((servers) => failures.map((failure) => ({ ...servers, ...failure })));

export function drawVariants({ family, engine, victim }: Kind, random: Random): Variant[] {
  const applies: Partial<Record<Variant, boolean>> = {
    'two databases': family === 'valkey-9.1' && engine === 'migrate',
    'no journal': victim.startsWith('trib'),
    durable: engine === 'migrate',
    'no copies': engine === 'migrate',
  };
  const drawn = variants.filter((variant) => random.below(3) === 0 && applies[variant] !== false);
  return drawn.filter((variant) => variant !== 'no copies' || !drawn.includes('durable'));
}

/** "redis-7.0, migrate, target, restarts late, MIGRATE 2, lag" */
export function nameOf({ family, engine, victim, way, moment, variants }: Case): string {
  return [family, engine, victim, way, moment, ...variants].join(', ');
}

export function caseNamed(name: string): Case {
  const [family, engine, victim, way, moment = '', ...rest] = name.split(', ');
  const kind = kinds.find((one) => Object.values(one).join() === [family, engine, victim, way].join());
  const known = variants.filter((variant) => rest.includes(variant));
  if (kind === undefined || known.length < rest.length) throw new Error(`There is no case "${name}".`);
  return { ...kind, moment, variants: known };
}
