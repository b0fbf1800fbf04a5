/**
 * Common kinds of directives: yes/no, numbers, text and enumerations. A kind validates the arguments and converts
 * them to the canonical text that CONFIG GET shows.
 * Source: Redis config.c, "Configs that fit one of the major types".
 */
import { parseInt64 } from '../../core/int64.ts';
import { formatMemory, parseMemory, quote } from './value.ts';

/** Error text for an invalid value, in Redis's words. */
export interface Refusal {
  readonly refusal: string;
}

interface ParseContext {
  /** The value before this change. */
  readonly current: string;
  /** True while redis.conf and the command line are read, false for CONFIG SET. */
  readonly starting: boolean;
  /** True if the directive was already set during startup. */
  readonly given: boolean;
}

/** A line that CONFIG REWRITE writes to redis.conf; `force` adds it if the file has no such line. */
export interface RewriteLine {
  readonly text: string;
  readonly force: boolean;
}

export interface Kind {
  readonly defaultText: string;
  parse(args: readonly string[], context: ParseContext): string | Refusal;
  /** The value as CONFIG GET shows it, where that differs. */
  shown?(value: string): string;
  /** The lines for `name` with this value; an empty list removes the directive from the file. */
  rewrite(name: string, value: string): readonly RewriteLine[];
}

export function isRefusal(result: string | Refusal): result is Refusal {
  return typeof result !== 'string';
}

export function yesNo(defaultValue: boolean, check?: (value: boolean) => string | undefined): Kind {
  const defaultText = defaultValue ? 'yes' : 'no';
  return {
    defaultText,
    parse([text = '']) {
      const value = text.toLowerCase();
      if (value !== 'yes' && value !== 'no') return { refusal: "argument must be 'yes' or 'no'" };
      const refusal = check?.(value === 'yes');
      return refusal === undefined ? value : { refusal };
    },
    rewrite: (name, value) => [{ text: `${name} ${value}`, force: value !== defaultText }],
  };
}

export interface TextOptions {
  /** An empty value means unset: CONFIG REWRITE then removes the directive. */
  readonly emptyIsNone?: boolean;
  readonly check?: (value: string) => string | undefined;
}

export function text(defaultText: string, options: TextOptions = {}): Kind {
  return {
    defaultText,
    parse([value = '']) {
      const refusal = options.check?.(value);
      return refusal === undefined ? value : { refusal };
    },
    rewrite(name, value) {
      if (options.emptyIsNone && value === '') return [];
      // A directive that is unset by default is written whenever it has a value.
      const force = options.emptyIsNone === true || value !== defaultText;
      return [{ text: `${name} ${quote(value)}`, force }];
    },
  };
}

export type NumberForm = 'integer' | 'memory' | 'octal' | 'memory or percent';

function parseNumber(form: NumberForm, value: string): bigint | Refusal {
  if (form === 'integer') {
    const integer = parseInt64(value);
    return integer === undefined
      ? { refusal: "argument couldn't be parsed into an integer" }
      : BigInt(integer);
  }
  if (form === 'octal') {
    if (/^\s*[-+]?[0-7]{1,21}$/.test(value)) {
      const sign = value.includes('-') ? -1n : 1n;
      return sign * BigInt(`0o${value.replace(/[\s+-]/g, '')}`);
    }
    return { refusal: "argument couldn't be parsed as an octal number" };
  }
  const bytes = parseMemory(value);
  if (bytes !== undefined) return bytes;
  if (form === 'memory') return { refusal: 'argument must be a memory value' };
  const percent = value.endsWith('%') ? parseInt64(value.slice(0, -1)) : undefined;
  if (percent !== undefined && percent >= 0) return -BigInt(percent);
  return { refusal: 'argument must be a memory or percent value' };
}

/** A whole number in [lower, upper]. Percentages are stored as negative numbers and shown with '%'. */
export function numeric(
  form: NumberForm,
  defaultValue: number | bigint,
  lower: number | bigint,
  upper: number | bigint,
): Kind {
  const show = (value: bigint): string =>
    form === 'octal'
      ? value.toString(8)
      : form === 'memory or percent' && value < 0n
        ? `${-value}%`
        : String(value);
  const low = BigInt(lower);
  const high = BigInt(upper);
  const defaultText = show(BigInt(defaultValue));
  return {
    defaultText,
    parse([given = '']) {
      const value = parseNumber(form, given);
      if (typeof value !== 'bigint') return value;
      if (form === 'memory or percent' && value < 0n) {
        return value < low
          ? { refusal: `percentage argument must be less or equal to ${-low}` }
          : show(value);
      }
      if (value < low || value > high)
        return { refusal: `argument must be between ${show(low)} and ${show(high)} inclusive` };
      return show(value);
    },
    rewrite(name, value) {
      const sized = form.startsWith('memory') && !value.endsWith('%');
      const shown = sized ? formatMemory(BigInt(value)) : value;
      return [{ text: `${name} ${shown}`, force: value !== defaultText }];
    },
  };
}

/** Like `kind`, but clamps values to [low, high]. */
export function clamped(kind: Kind, low: number, high: number): Kind {
  return {
    ...kind,
    parse(args, context) {
      const result = kind.parse(args, context);
      return isRefusal(result) ? result : String(Math.min(high, Math.max(low, Number(result))));
    },
  };
}

export interface EnumOptions {
  /** Synonyms, with the name that CONFIG GET shows instead. */
  readonly same?: Readonly<Record<string, string>>;
}

/** One of `names`. */
export function oneOf(defaultText: string, names: readonly string[], options: EnumOptions = {}): Kind {
  return {
    defaultText,
    parse(args) {
      const value = args.length === 1 ? (args[0] as string).toLowerCase() : '';
      if (!names.includes(value))
        return { refusal: `argument(s) must be one of the following: ${names.join(', ')}` };
      return options.same?.[value] ?? value;
    },
    rewrite: (name, value) => [{ text: `${name} ${value}`, force: value !== defaultText }],
  };
}

/** Any combination of `names`, or `none`. Shown in the order of `names`. */
export function anyOf(
  none: string,
  names: readonly string[],
  check: (chosen: readonly string[]) => string | undefined,
  /** Names of newer servers, which the error does not list. */
  newer: readonly string[] = [],
): Kind {
  const all = [...names, ...newer];
  return {
    defaultText: none,
    parse(args) {
      const given = args.map((arg) => arg.toLowerCase());
      if (given.length === 0 || given.some((word) => word !== none && !all.includes(word)))
        return { refusal: `argument(s) must be one of the following: ${[none, ...names].join(', ')}` };
      const chosen = all.filter((name) => given.includes(name));
      const refusal = check(chosen);
      if (refusal !== undefined) return { refusal };
      return chosen.length === 0 ? none : chosen.join(' ');
    },
    rewrite: (name, value) => [{ text: `${name} ${value}`, force: value !== none }],
  };
}
