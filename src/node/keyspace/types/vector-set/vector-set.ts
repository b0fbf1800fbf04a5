/**
 * Vector sets: elements with a vector and an optional attribute, found by name or by similarity.
 * Source: Redis 8 modules/vector-sets vset.c vectorSetInsert, VectorSetRdbLoad.
 */
import type { Random } from '../../../../core/random.ts';
import type { RdbQuantization } from '../../../../protocol/rdb/vector-sets.ts';
import { Dict, type DictEntry } from '../../dict.ts';
import type { Collection } from '../../value.ts';
import { Counted, textBytes } from '../memory.ts';
import type { ValueHost } from '../row.ts';
import { type Filter, Graph, type GraphNode, randomTopLayer } from './graph.ts';
import type { Layer } from './layer.ts';
import type { Match } from './match-list.ts';
import type { Projection } from './projection.ts';
import { createVectorTable, type VectorTable } from './vector-table.ts';

/** Measured in V8: an empty set, and an element without its vector, links and texts. */
const EMPTY_BYTES = 900;
const ELEMENT_BYTES = 700;
const LINK_BYTES = 8;

export class VectorElement implements DictEntry<VectorElement> {
  readonly key: string;
  hash = 0;
  next: VectorElement | undefined = undefined;
  /** JSON for FILTER of VSIM. */
  attribute: string | undefined;
  /** Undefined only while the element is being added. */
  node: GraphNode<VectorElement> | undefined = undefined;

  constructor(key: string, attribute: string | undefined) {
    this.key = key;
    this.attribute = attribute;
  }
}

export interface VectorSetForm {
  /** The dimension of the stored vectors. */
  readonly dimension: number;
  readonly quantization: RdbQuantization;
  /** M of VADD. */
  readonly density: number;
  readonly projection?: Projection | undefined;
}

/** The number of vector sets that each node has created, for VINFO. */
const created = new WeakMap<ValueHost, number>();

export class VectorSet extends Counted implements Collection {
  readonly typeName = 'vectorset';
  readonly host: ValueHost;
  readonly form: VectorSetForm;
  readonly id: number;
  readonly graph: Graph<VectorElement>;
  readonly vectors: VectorTable;
  attributeCount = 0;
  readonly #elements: Dict<VectorElement>;

  constructor(host: ValueHost, form: VectorSetForm) {
    super(EMPTY_BYTES + (form.projection?.matrix.byteLength ?? 0));
    this.id = created.get(host) ?? 0;
    created.set(host, this.id + 1);
    this.host = host;
    this.form = form;
    this.vectors = createVectorTable(form.quantization, form.dimension);
    this.graph = new Graph(form.density, this.vectors);
    this.#elements = new Dict(host.memberHasher);
  }

  get size(): number {
    return this.#elements.size;
  }

  find(name: string): VectorElement | undefined {
    return this.#elements.find(name);
  }

  random(random: Random): VectorElement | undefined {
    return this.#elements.random(random);
  }

  /** From the newest to the oldest. */
  *elements(): IterableIterator<VectorElement> {
    for (const { value } of this.graph.nodes()) yield value;
  }

  /**
   * Adds an element, or replaces its vector. An update keeps the attribute if none is given, and removes it if it is
   * empty. The vector has the dimension of the stored ones. Returns true for a new element.
   */
  add(
    name: string,
    vector: Float32Array,
    attribute: string | undefined,
    options: { readonly effort: number; readonly random: Random },
  ): boolean {
    const old = this.find(name);
    const element = old ?? new VectorElement(name, undefined);
    const topLayer = randomTopLayer(options.random);
    if (old !== undefined) this.#unlink(old);
    // Before all other changes, because it may run out of memory.
    const row = this.vectors.add(vector);
    if (old === undefined) this.#elements.insert(element);
    this.#link(element, this.graph.insert(element, row, topLayer, options.effort));
    if (old === undefined) {
      this.count(ELEMENT_BYTES + textBytes(name));
      if (attribute !== undefined) this.#setAttribute(element, attribute);
    } else if (attribute !== undefined) this.changeAttribute(old, attribute);
    return old === undefined;
  }

  /** Adds an element of a file: its id in the graph, its vector as a row of `vectors`, and its links. */
  restore(name: string, attribute: string, id: number, row: number, layers: readonly Layer[]): void {
    const element = new VectorElement(name, undefined);
    this.#elements.insert(element);
    this.#link(element, this.graph.restore(element, row, id, layers));
    this.count(ELEMENT_BYTES + textBytes(name));
    this.changeAttribute(element, attribute);
  }

  remove(name: string): boolean {
    const element = this.#elements.remove(name);
    if (element === undefined) return false;
    this.#setAttribute(element, undefined);
    this.#unlink(element);
    this.count(-ELEMENT_BYTES - textBytes(name));
    return true;
  }

  /** An empty text removes the attribute. */
  changeAttribute(element: VectorElement, attribute: string): void {
    this.#setAttribute(element, attribute === '' ? undefined : attribute);
  }

  /** The vector of an element, as precisely as it is stored. */
  vectorOf({ node }: VectorElement): Float32Array {
    return this.vectors.vectorOf((node as GraphNode<VectorElement>).row);
  }

  /** Returns the nearest elements first. `exact` compares all elements. Changes `vector`. */
  search(
    vector: Float32Array,
    count: number,
    exact: boolean,
    filter: Filter<VectorElement> | undefined,
  ): readonly Match<VectorElement>[] {
    this.vectors.query(vector);
    return exact ? this.graph.scan(count, filter) : this.graph.search(count, filter);
  }

  #setAttribute(element: VectorElement, attribute: string | undefined): void {
    const before = element.attribute;
    element.attribute = attribute;
    this.attributeCount += Number(attribute !== undefined) - Number(before !== undefined);
    const bytes = (text: string | undefined): number => (text === undefined ? 0 : textBytes(text));
    this.count(bytes(attribute) - bytes(before));
  }

  #link(element: VectorElement, node: GraphNode<VectorElement>): void {
    element.node = node;
    this.count(this.#nodeBytes(node));
  }

  #unlink(element: VectorElement): void {
    const node = element.node as GraphNode<VectorElement>;
    this.graph.remove(node);
    this.vectors.free(node.row);
    this.count(-this.#nodeBytes(node));
  }

  /** Memory of a vector and of full lists of links. */
  #nodeBytes({ layers }: GraphNode<VectorElement>): number {
    return this.vectors.vectorBytes + (layers.length + 1) * this.form.density * LINK_BYTES;
  }
}
