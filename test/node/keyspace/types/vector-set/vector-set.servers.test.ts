import { describe, expect, it } from 'vitest';
import { ByteReader, BytesError, ByteWriter } from '../../../../../src/core/bytes.ts';
import { type Random, seededRandom } from '../../../../../src/core/random.ts';
import { Hasher } from '../../../../../src/node/keyspace/hasher.ts';
import type { ValueHost } from '../../../../../src/node/keyspace/types/row.ts';
import { vectorSetType } from '../../../../../src/node/keyspace/types/vector-set/row.ts';
import {
  type VectorElement,
  VectorSet,
  type VectorSetForm,
} from '../../../../../src/node/keyspace/types/vector-set/vector-set.ts';
import { MODULE_VALUE, readObject, writeObject } from '../../../../../src/protocol/rdb/objects.ts';
import type { RdbQuantization } from '../../../../../src/protocol/rdb/vector-sets.ts';

const random = seededRandom(20_261_220);
const host = { memberHasher: new Hasher(random) } as unknown as ValueHost;
const quantizations: readonly RdbQuantization[] = ['f32', 'int8', 'bin'];

const randomVector = (dimension: number, source: Random = random): Float32Array =>
  Float32Array.from({ length: dimension }, () => source.below(2 ** 24) / 2 ** 23 - 1);

function emptySet(form: Partial<VectorSetForm> = {}): VectorSet {
  return new VectorSet(host, { dimension: 16, quantization: 'f32', density: 16, ...form });
}

const add = (set: VectorSet, name: string, vector: Float32Array): boolean =>
  set.add(name, vector.slice(), undefined, { effort: 200, random });

/** Every link has a link back on the same layer, none is double, and they fit. */
function expectValidLinks({ graph }: VectorSet): void {
  const invalid: string[] = [];
  for (const { row, layers } of graph.nodes())
    for (const [number, { links, capacity, worstAt }] of layers.entries()) {
      if (new Set(links).size !== links.length || links.includes(row)) invalid.push(`${row}: ${links}`);
      if (links.length > capacity || worstAt > links.length) invalid.push(`${row}: ${capacity}, ${worstAt}`);
      for (const linked of links)
        if (!graph.layerOf(linked, number).links.includes(row)) invalid.push(`${row} to ${linked}`);
    }
  expect(invalid).toEqual([]);
}

const payloadOf = (set: VectorSet): Buffer => {
  const writer = new ByteWriter();
  writeObject(writer, vectorSetType.toRdb(set), false);
  return Buffer.from(writer.bytes());
};

const setOf = (payload: Buffer): VectorSet =>
  vectorSetType.fromRdb(readObject(new ByteReader(payload), MODULE_VALUE), host) as VectorSet;

describe('a vector set', () => {
  it.each(quantizations)('is rejected or valid if a byte of its payload changes: %s', (quantization) => {
    const set = emptySet({ dimension: 3, density: 4, quantization });
    for (let n = 0; n < 12; n++) add(set, `e${n}`, randomVector(3));
    set.changeAttribute(set.find('e1') as VectorElement, '{}');
    const payload = payloadOf(set);
    expect(setOf(payload).size).toBe(12);
    let rejected = 0;
    for (let at = 9; at < payload.length; at++)
      for (const flip of [0x01, 0x10, 0x80, 0xff]) {
        const damaged = Buffer.from(payload);
        damaged[at] = (damaged[at] as number) ^ flip;
        try {
          const found = setOf(damaged);
          expectValidLinks(found);
          add(found, 'new', randomVector(found.form.dimension));
          found.search(randomVector(found.form.dimension), 10, false, undefined);
          for (const { key } of [...found.elements()]) found.remove(key);
          expect(found.size).toBe(0);
        } catch (error) {
          if (!(error instanceof BytesError)) throw error;
          rejected++;
        }
      }
    expect(rejected).toBeGreaterThan(payload.length);
  });

  it.each([4, 5, 16])('has valid links and finds every element after any changes, with M %i', (density) => {
    const set = emptySet({ density, quantization: 'int8' });
    const empty = set.memoryBytes;
    const vectors = new Map<string, Float32Array>();
    for (let round = 0; round < 30; round++) {
      for (let step = 0; step < 40; step++) {
        const name = `e${random.below(300)}`;
        if (random.below(3) === 0) {
          expect(set.remove(name)).toBe(vectors.delete(name));
          continue;
        }
        const vector = randomVector(16);
        expect(add(set, name, vector)).toBe(!vectors.has(name));
        vectors.set(name, vector);
      }
      expectValidLinks(set);
      expect(set.size).toBe(vectors.size);
      const lost = [...vectors].filter(
        ([name, vector]) => set.search(vector.slice(), 100, false, undefined)[0]?.value.key !== name,
      );
      expect(lost.map(([name]) => name)).toEqual([]);
    }
    for (const name of vectors.keys()) set.remove(name);
    expect([set.size, set.memoryBytes, set.graph.topLayer]).toEqual([0, empty, 0]);
    expect(set.search(randomVector(16), 10, false, undefined)).toEqual([]);
  });

  it.each(quantizations)('finds at least 95 of 100 nearest elements: %s', (quantization) => {
    const set = emptySet({ dimension: 48, quantization });
    for (let n = 0; n < 2000; n++) add(set, `e${n}`, randomVector(48));
    let found = 0;
    for (let query = 0; query < 100; query++) {
      const vector = randomVector(48);
      const exact = set.search(vector.slice(), 10, true, undefined);
      const limit = exact.at(-1)?.distance ?? 0;
      const near = set.search(vector.slice(), 100, false, undefined);
      // Any of the elements at the same distance as the last one will do.
      found += near.slice(0, 10).filter(({ distance }) => distance <= limit).length;
    }
    expect(found).toBeGreaterThan(950);
  });

  it.each(quantizations)('measures the angle between vectors: %s', (quantization) => {
    const set = emptySet({ dimension: 2, quantization });
    for (const [name, x, y] of [
      ['east', 2, 0.001],
      ['north', -0.001, 3],
      ['west', -5, -0.001],
    ] as const)
      add(set, name, Float32Array.of(x, y));
    const found = set.search(Float32Array.of(7, 0.001), 10, false, undefined);
    expect(found.map(({ value }) => value.key)).toEqual(['east', 'north', 'west']);
    for (const [at, { distance }] of found.entries()) expect(distance).toBeCloseTo(at, 1);
  });
});
