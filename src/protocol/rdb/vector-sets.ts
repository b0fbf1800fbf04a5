/**
 * Reads and writes vector sets: values of the module vectorset, which is part of Redis 8.
 * Source: Redis 8 modules/vector-sets, vset.c VectorSetRdbSave, hnsw.c hnsw_serialize_node.
 */
import { type ByteReader, BytesError, type ByteWriter } from '../../core/bytes.ts';
import { readLength, readLength64, writeLength, writeLength64 } from './lengths.ts';
import { moduleId } from './modules.ts';
import { moduleParts } from './opcodes.ts';
import { readBytes, readString, writeString } from './strings.ts';

export const VECTOR_SET = 'vectorset';

/** How vectors are stored: 32-bit numbers, 8-bit integers or signs. The names are those of VINFO. */
export type RdbQuantization = 'f32' | 'int8' | 'bin';

export interface RdbVectorLayer {
  /** The ids of the linked nodes. */
  readonly links: readonly number[];
  /** How many links the node may have. */
  readonly capacity: number;
  /** The farthest linked node, by its index in `links`. */
  readonly worstAt: number;
  readonly worstDistance: number;
}

export interface RdbVectorNode {
  readonly id: number;
  readonly element: string;
  /** Empty if it has none. */
  readonly attribute: string;
  /** The normalized vector in its stored form. */
  readonly vector: Uint8Array;
  /** 8-bit integers: the number that 127 stands for. */
  readonly range: number;
  /** The length of the vector before it was normalized. */
  readonly length: number;
  readonly layers: readonly RdbVectorLayer[];
}

interface RdbProjection {
  readonly inputDimension: number;
  /** A row of 32-bit numbers for each dimension of the stored vectors. */
  readonly matrix: Uint8Array;
}

export interface RdbVectorSet {
  readonly type: 'vectorset';
  readonly size: number;
  /** The dimension of the stored vectors. */
  readonly dimension: number;
  readonly quantization: RdbQuantization;
  /** M of VADD: the number of links that a node should have. */
  readonly density: number;
  readonly hasAttributes: boolean;
  readonly projection?: RdbProjection;
  readonly nodes: Iterable<RdbVectorNode>;
}

const quantizations: readonly RdbQuantization[] = ['f32', 'int8', 'bin'];
const DEFAULT_DENSITY = 16;
const MOST_LINKS = 4096 * 4;
const MOST_LAYERS = 17;
const MOST_DIMENSIONS = 1 << 24;
/** Leaves room for the ids of new nodes. */
const MOST_IDS = 2 ** 52;
const HAS_PROJECTION = 1;
const HAS_ATTRIBUTES = 2;
/** Version 0 lacks the farthest link. */
const NODE_VERSION = 1;
const VERSION_SHIFT = 24;

/** Bytes of a stored vector. */
export function vectorBytes(quantization: RdbQuantization, dimension: number): number {
  if (quantization === 'f32') return dimension * 4;
  return quantization === 'int8' ? dimension : Math.ceil(dimension / 64) * 8;
}

/** Converts between a 32-bit number and its bits. */
const bits = new DataView(new ArrayBuffer(4));

function bitsOf(value: number): bigint {
  bits.setFloat32(0, value);
  return BigInt(bits.getUint32(0));
}

function numberOf(pattern: bigint): number {
  bits.setUint32(0, Number(pattern));
  return bits.getFloat32(0);
}

const LOW_32_BITS = 0xffff_ffffn;

class PartReader {
  readonly #reader: ByteReader;

  constructor(reader: ByteReader) {
    this.#reader = reader;
  }

  integer(): number {
    this.#expect(moduleParts.unsigned);
    return readLength(this.#reader);
  }

  /** Two values of 32 bits in one integer. */
  halves(): { readonly low: bigint; readonly high: bigint } {
    this.#expect(moduleParts.unsigned);
    const both = readLength64(this.#reader);
    return { low: both & LOW_32_BITS, high: both >> 32n };
  }

  text(): string {
    this.#expect(moduleParts.string);
    return readString(this.#reader);
  }

  bytes(length: number): Uint8Array {
    this.#expect(moduleParts.string);
    const bytes = readBytes(this.#reader);
    if (bytes.length !== length)
      throw new BytesError(`${bytes.length} bytes of vectors instead of ${length}`);
    return bytes;
  }

  end(): void {
    this.#expect(moduleParts.eof);
  }

  #expect(part: number): void {
    const found = readLength(this.#reader);
    if (found !== part) throw new BytesError(`part ${found} instead of ${part} in a vector set`);
  }
}

/** Reads the value after the id of the module. */
export function readVectorSet(reader: ByteReader): RdbVectorSet {
  const parts = new PartReader(reader);
  const dimension = parts.integer();
  const size = parts.integer();
  const form = parts.integer();
  const flags = parts.integer();
  const quantization = quantizations[form & 0xff];
  const density = (form >> 8) & 0xffff || DEFAULT_DENSITY;
  if (quantization === undefined) throw new BytesError(`unknown quantization ${form & 0xff}`);
  if (dimension < 1 || dimension > MOST_DIMENSIONS) throw new BytesError(`vectors of dimension ${dimension}`);
  const projection = (flags & HAS_PROJECTION) === 0 ? undefined : readProjection(parts, dimension);
  const hasAttributes = (flags & HAS_ATTRIBUTES) !== 0;
  const nodes: RdbVectorNode[] = [];
  for (let left = size; left > 0; left--)
    nodes.push(readNode(parts, vectorBytes(quantization, dimension), hasAttributes));
  parts.end();
  if (size === 0) throw new BytesError('an empty vector set');
  return {
    ...{ type: 'vectorset', size, dimension, quantization, density, hasAttributes, nodes },
    ...(projection && { projection }),
  };
}

function readProjection(parts: PartReader, dimension: number): RdbProjection {
  const inputDimension = parts.integer();
  if (inputDimension < 1 || inputDimension > MOST_DIMENSIONS)
    throw new BytesError(`a projection of dimension ${inputDimension}`);
  return { inputDimension, matrix: parts.bytes(inputDimension * dimension * 4) };
}

function readNode(parts: PartReader, length: number, hasAttributes: boolean): RdbVectorNode {
  const element = parts.text();
  const attribute = hasAttributes ? parts.text() : '';
  const vector = parts.bytes(length);
  const count = parts.integer();
  const id = parts.integer();
  const form = parts.integer();
  const layerCount = (form & 0xff) + 1;
  const version = form >>> VERSION_SHIFT;
  if (id > MOST_IDS) throw new BytesError(`the id ${id} of a node is too large`);
  if (version > NODE_VERSION) throw new BytesError(`unknown version ${version} of a node`);
  if (layerCount > MOST_LAYERS) throw new BytesError(`a node with ${layerCount} layers`);
  const layers: RdbVectorLayer[] = [];
  let read = 2;
  for (let number = 0; number < layerCount; number++) {
    const layer = readLayer(parts, version);
    layers.push(layer);
    read += 2 + layer.links.length + version;
  }
  const { low, high } = parts.halves();
  if (read + 1 !== count) throw new BytesError(`${read + 1} numbers of a node instead of ${count}`);
  return { id, element, attribute, vector, length: numberOf(low), range: numberOf(high), layers };
}

function readLayer(parts: PartReader, version: number): RdbVectorLayer {
  const size = parts.integer();
  const capacity = parts.integer();
  if (size > capacity || capacity > MOST_LINKS) throw new BytesError(`${size} of ${capacity} links`);
  const links = Array.from({ length: size }, () => parts.integer());
  if (version === 0) return { links, capacity, worstAt: -1, worstDistance: 0 };
  const { low, high } = parts.halves();
  if (size > 0 && low >= BigInt(size)) throw new BytesError(`the farthest of ${size} links is ${low}`);
  return { links, capacity, worstAt: Number(low), worstDistance: numberOf(high) };
}

class PartWriter {
  readonly #writer: ByteWriter;
  readonly #compress: boolean;

  constructor(writer: ByteWriter, compress: boolean) {
    this.#writer = writer;
    this.#compress = compress;
  }

  integer(value: number): void {
    this.#writer.u8(moduleParts.unsigned);
    writeLength(this.#writer, value);
  }

  halves(low: bigint, high: bigint): void {
    this.#writer.u8(moduleParts.unsigned);
    writeLength64(this.#writer, (high << 32n) | low);
  }

  string(value: string | Uint8Array): void {
    this.#writer.u8(moduleParts.string);
    writeString(this.#writer, value, this.#compress);
  }

  end(): void {
    this.#writer.u8(moduleParts.eof);
  }
}

export function writeVectorSet(writer: ByteWriter, set: RdbVectorSet, compress: boolean): void {
  const { dimension, size, quantization, density, hasAttributes, projection, nodes } = set;
  writeLength64(writer, moduleId(VECTOR_SET));
  const parts = new PartWriter(writer, compress);
  parts.integer(dimension);
  parts.integer(size);
  parts.integer(quantizations.indexOf(quantization) | (density << 8));
  parts.integer((projection === undefined ? 0 : HAS_PROJECTION) | (hasAttributes ? HAS_ATTRIBUTES : 0));
  if (projection !== undefined) {
    parts.integer(projection.inputDimension);
    parts.string(projection.matrix);
  }
  for (const node of nodes) writeNode(parts, node, hasAttributes);
  parts.end();
}

function writeNode(parts: PartWriter, node: RdbVectorNode, hasAttributes: boolean): void {
  const { id, element, attribute, vector, length, range, layers } = node;
  parts.string(element);
  if (hasAttributes) parts.string(attribute);
  parts.string(vector);
  parts.integer(layers.reduce((sum, { links }) => sum + links.length + 3, 3));
  parts.integer(id);
  parts.integer((layers.length - 1) | (NODE_VERSION << VERSION_SHIFT));
  for (const { links, capacity, worstAt, worstDistance } of layers) {
    parts.integer(links.length);
    parts.integer(capacity);
    for (const link of links) parts.integer(link);
    parts.halves(BigInt(worstAt), bitsOf(worstDistance));
  }
  parts.halves(bitsOf(length), bitsOf(range));
}
