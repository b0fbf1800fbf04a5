/**
 * Parses the arguments of the geospatial searches: center, area, and what to return or store.
 * Source: Redis geo.c georadiusGeneric.
 */
import { error } from '../../../protocol/resp/encode.ts';
import { type Point, pointOf } from '../../keyspace/types/zset/geo/cell.ts';
import { middleOf } from '../../keyspace/types/zset/geo/polygon.ts';
import type { SortedSet } from '../../keyspace/types/zset/sorted-set.ts';
import type { Context } from '../dispatch/context.ts';
import { parseInteger } from '../table/arguments.ts';
import { NOT_AN_INTEGER, SYNTAX_ERROR } from '../table/errors.ts';
import { type Extent, parseBox, parseCircle, parsePoint, parsePolygon } from './arguments.ts';

const COUNT_TOO_SMALL = error('ERR COUNT must be > 0');
const NO_SUCH_MEMBER = error('ERR could not decode requested zset member');
const ANY_WITHOUT_COUNT = error('ERR the ANY argument requires COUNT argument');

/** Describes how a search command is called. */
export interface SearchForm {
  /** Where center and radius are specified: as fixed arguments, or as options (GEOSEARCH). */
  readonly center: 'point' | 'member' | 'options';
  /** GEOSEARCHSTORE: the first key is the destination. */
  readonly storing: boolean;
  /** The _RO commands, which do not accept STORE. */
  readonly readonly: boolean;
}

export interface SearchOptions {
  /** Undefined if the source key does not exist and the center is a member. */
  center: Point | undefined;
  extent: Extent | undefined;
  distances: boolean;
  hashes: boolean;
  points: boolean;
  /** Return the first `count` matches instead of the nearest ones. */
  any: boolean;
  /** 0 means all. */
  count: number;
  order: 'nearest first' | 'farthest first' | undefined;
  storeKey: string | undefined;
  /** Store distances as scores instead of geohashes. */
  storeDistances: boolean;
}

/** Parses the arguments of one search. */
class Reader {
  readonly options: SearchOptions;
  readonly #context: Context;
  readonly #argv: readonly string[];
  readonly #form: SearchForm;
  readonly #set: SortedSet | undefined;
  readonly #hasPolygons: boolean;
  /** True if errors name the missing member, and polygons. */
  readonly #isValkey9: boolean;
  #from: 'member' | 'point' | undefined;

  constructor(context: Context, argv: readonly string[], form: SearchForm, set: SortedSet | undefined) {
    const { node } = context;
    this.#context = context;
    this.#hasPolygons = node.commands.has('valkey-9.0.0');
    this.#isValkey9 = node.commands.answersAs('valkey-9.0.0');
    this.#argv = argv;
    this.#form = form;
    this.#set = set;
    this.options = {
      center: undefined,
      extent: undefined,
      distances: false,
      hashes: false,
      points: false,
      any: false,
      count: 0,
      order: undefined,
      storeKey: form.storing ? argv[1] : undefined,
      storeDistances: false,
    };
  }

  /**
   * Parses center and radius if they are fixed arguments. Returns the index of the first
   * option, or the error reply.
   */
  fixed(): number | string {
    const { center } = this.#form;
    if (center === 'options') return this.#form.storing ? 3 : 2;
    if (center === 'member' && this.#set === undefined) return 5;
    const point = center === 'point' ? parsePoint(this.#argv, 2) : this.#memberPoint(this.#argv[2] as string);
    if (typeof point === 'string') return point;
    this.options.center = point;
    const radiusAt = center === 'point' ? 4 : 3;
    const extent = parseCircle(this.#context, this.#argv, radiusAt);
    if (typeof extent === 'string') return extent;
    this.options.extent = extent;
    return radiusAt + 2;
  }

  /** Coordinates of a member, undefined if the set does not exist, or the error reply. */
  #memberPoint(member: string): Point | undefined | string {
    const score = this.#set?.score(member);
    if (score !== undefined) return pointOf(score);
    if (this.#set === undefined) return undefined;
    return this.#isValkey9 ? error(`ERR member ${member} does not exist`) : NO_SUCH_MEMBER;
  }

  /** Parses the option at `at`. Returns its number of arguments, or the error reply. */
  option(at: number): number | string {
    const { options } = this;
    const word = (this.#argv[at] as string).toLowerCase();
    switch (word) {
      case 'withdist':
        options.distances = true;
        return 1;
      case 'withhash':
        options.hashes = true;
        return 1;
      case 'withcoord':
        options.points = true;
        return 1;
      case 'any':
        options.any = true;
        return 1;
      case 'asc':
      case 'desc':
        options.order = word === 'asc' ? 'nearest first' : 'farthest first';
        return 1;
      case 'count':
        return this.#count(at);
      case 'store':
      case 'storedist':
        return this.#store(word, at);
      default:
        return this.#form.center === 'options' ? this.#searchOption(word, at) : SYNTAX_ERROR;
    }
  }

  #left(at: number): number {
    return this.#argv.length - at - 1;
  }

  #count(at: number): number | string {
    if (this.#left(at) < 1) return SYNTAX_ERROR;
    const count = parseInteger(this.#argv[at + 1] as string);
    if (count === undefined) return NOT_AN_INTEGER;
    if (count <= 0) return COUNT_TOO_SMALL;
    this.options.count = count;
    return 2;
  }

  #store(word: string, at: number): number | string {
    const { center, storing, readonly } = this.#form;
    if (center === 'options') {
      if (word === 'store' || !storing) return SYNTAX_ERROR;
      this.options.storeDistances = true;
      return 1;
    }
    if (readonly || this.#left(at) < 1) return SYNTAX_ERROR;
    this.options.storeKey = this.#argv[at + 1];
    this.options.storeDistances = word === 'storedist';
    return 2;
  }

  #searchOption(word: string, at: number): number | string {
    const { options } = this;
    const left = this.#left(at);
    const isPolygon = options.extent?.kind === 'polygon';
    if (
      word === 'bypolygon' &&
      this.#hasPolygons &&
      left >= 1 &&
      options.extent === undefined &&
      this.#from === undefined
    ) {
      const extent = parsePolygon(this.#argv, at + 1);
      if (typeof extent === 'string') return extent;
      options.extent = extent;
      if (extent.kind !== 'polygon') return SYNTAX_ERROR;
      options.center = middleOf(extent.corners);
      return 2 + 2 * extent.corners.length;
    }
    if (word === 'frommember' && left >= 1 && this.#from !== 'point' && !isPolygon) {
      const point = this.#memberPoint(this.#argv[at + 1] as string);
      if (typeof point === 'string') return point;
      options.center = point;
      this.#from = 'member';
      return 2;
    }
    if (word === 'fromlonlat' && left >= 2 && this.#from !== 'member' && !isPolygon) {
      const point = parsePoint(this.#argv, at + 1);
      if (typeof point === 'string') return point;
      options.center = point;
      this.#from = 'point';
      return 3;
    }
    const round = word === 'byradius';
    const fits = round ? left >= 2 : word === 'bybox' && left >= 3;
    if (!fits || (options.extent !== undefined && (options.extent.kind === 'circle') !== round))
      return SYNTAX_ERROR;
    const extent = round
      ? parseCircle(this.#context, this.#argv, at + 1)
      : parseBox(this.#context, this.#argv, at + 1);
    if (typeof extent === 'string') return extent;
    options.extent = extent;
    return round ? 3 : 4;
  }

  /** Returns an error reply if required options are missing or options conflict. */
  check(): string | undefined {
    const { options } = this;
    if (options.storeKey !== undefined && (options.distances || options.hashes || options.points)) {
      const who = this.#form.storing ? 'GEOSEARCHSTORE' : 'STORE option in GEORADIUS';
      return error(`ERR ${who} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`);
    }
    if (this.#form.center === 'options' && options.extent?.kind !== 'polygon') {
      const name = this.#argv[0];
      if (this.#from === undefined)
        return error(`ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for ${name}`);
      const shapes = this.#isValkey9 ? 'BYRADIUS, BYBOX and BYPOLYGON' : 'BYRADIUS and BYBOX';
      if (options.extent === undefined)
        return error(`ERR exactly one of ${shapes} can be specified for ${name}`);
    }
    return options.any && options.count === 0 ? ANY_WITHOUT_COUNT : undefined;
  }
}

/** Parses the arguments, or returns the error reply. `set` is the set to search, undefined if it does not exist. */
export function parseSearch(
  context: Context,
  argv: readonly string[],
  form: SearchForm,
  set: SortedSet | undefined,
): SearchOptions | string {
  const reader = new Reader(context, argv, form, set);
  const first = reader.fixed();
  if (typeof first === 'string') return first;
  for (let at = first; at < argv.length;) {
    const taken = reader.option(at);
    if (typeof taken === 'string') return taken;
    at += taken;
  }
  return reader.check() ?? reader.options;
}
