/**
 * The manifest of an append only file: parses, formats and updates the list of its files. Does no I/O.
 * Source: Redis aof.c aofLoadManifestFromFile, getAofManifestAsString, getNewBaseFileNameAndMarkPreAsHistory,
 * getNewIncrAofName, markRewrittenIncrAofAsHistory.
 */
import { splitArgs } from '../../../protocol/resp/split-args.ts';
import { quote } from '../../config/value.ts';

/** 'b' base: a snapshot. 'i' increment: later writes. 'h' history: obsolete. */
type AofFileType = 'b' | 'i' | 'h';

export interface AofFile {
  /** Latin1, without folder. */
  readonly name: string;
  readonly sequence: number;
  readonly type: AofFileType;
}

export interface Manifest {
  readonly base: AofFile | undefined;
  readonly history: readonly AofFile[];
  /** In ascending order; writes go to the last. */
  readonly increments: readonly AofFile[];
  /** Highest sequence numbers ever used; 0 before the first file. */
  readonly baseSequence: number;
  readonly incrementSequence: number;
}

export const emptyManifest: Manifest = {
  base: undefined,
  history: [],
  increments: [],
  baseSequence: 0,
  incrementSequence: 0,
};

export type BaseFormat = 'rdb' | 'aof';

/** The manifest cannot be parsed. */
export class ManifestError extends Error {
  override readonly name = 'ManifestError';
  /** The invalid line, if known. */
  readonly line: { readonly number: number; readonly text: string } | undefined;

  constructor(reason: string, line?: { readonly number: number; readonly text: string }) {
    super(reason);
    this.line = line;
  }

  /** The messages that Redis logs. */
  get report(): string[] {
    const where =
      this.line === undefined
        ? []
        : [`Reading the manifest file, at line ${this.line.number}`, `>>> '${this.line.text}'`];
    return ['*** FATAL AOF MANIFEST FILE ERROR ***', ...where, this.message];
  }
}

const MAX_LINE_CHARS = 1024;
const WRONG_FORMAT = 'Invalid AOF manifest file format';

/** The files to load, in order. */
export function liveFiles({ base, increments }: Manifest): readonly AofFile[] {
  return base === undefined ? increments : [base, ...increments];
}

/** `text` is latin1. Throws a ManifestError with Redis's message. */
export function parseManifest(text: string): Manifest {
  if (text === '') throw new ManifestError('Found an empty AOF manifest');
  let manifest = emptyManifest;
  let number = 0;
  for (let at = 0; at < text.length;) {
    const newline = text.indexOf('\n', at);
    const end = Math.min(newline < 0 ? text.length : newline + 1, at + MAX_LINE_CHARS);
    const raw = text.slice(at, end);
    at = end;
    number++;
    if (raw.startsWith('#')) continue;
    if (!raw.endsWith('\n') || raw.includes('\0'))
      throw new ManifestError('The AOF manifest file contains too long line');
    const line = raw.replace(/^[ \t\r\n]+|[ \t\r\n]+$/g, '');
    try {
      manifest = withFile(manifest, parseLine(line));
    } catch (error) {
      if (error instanceof ManifestError && line !== '')
        throw new ManifestError(error.message, { number, text: line });
      throw error;
    }
  }
  return manifest;
}

/** Pairs of name and value in any order. Unknown names are ignored: later versions may add some. */
function parseLine(line: string): AofFile {
  const words = splitArgs(line);
  if (words === undefined || words.length < 6 || words.length % 2 !== 0)
    throw new ManifestError(WRONG_FORMAT);
  let name: string | undefined;
  let sequence = 0;
  let type = '';
  for (let at = 0; at < words.length; at += 2) {
    const value = words[at + 1] as string;
    switch ((words[at] as string).toLowerCase()) {
      case 'file':
        if (/[/\\]/.test(value)) throw new ManifestError("File can't be a path, just a filename");
        name = value;
        break;
      case 'seq':
        sequence = Number.parseInt(value, 10);
        break;
      case 'type':
        type = value.slice(0, 1);
        break;
    }
  }
  if (name === undefined || !Number.isSafeInteger(sequence) || sequence === 0 || type === '')
    throw new ManifestError(WRONG_FORMAT);
  if (type !== 'b' && type !== 'i' && type !== 'h') throw new ManifestError('Unknown AOF file type');
  return { name, sequence, type };
}

function withFile(manifest: Manifest, file: AofFile): Manifest {
  const { sequence } = file;
  switch (file.type) {
    case 'b':
      if (manifest.base !== undefined) throw new ManifestError('Found duplicate base file information');
      return { ...manifest, base: file, baseSequence: sequence };
    case 'h':
      return { ...manifest, history: [...manifest.history, file] };
    case 'i':
      if (sequence <= manifest.incrementSequence)
        throw new ManifestError('Found a non-monotonic sequence number');
      return {
        ...manifest,
        increments: [...manifest.increments, file],
        incrementSequence: sequence,
      };
  }
}

export function formatManifest({ base, history, increments }: Manifest): string {
  const files = [...(base === undefined ? [] : [base]), ...history, ...increments];
  return files.map(formatLine).join('');
}

function formatLine({ name, sequence, type }: AofFile): string {
  const shown = /[^!-~]|["'\\]/.test(name) ? quote(name) : name;
  return `file ${shown} seq ${sequence} type ${type}\n`;
}

const asHistory = (file: AofFile): AofFile => ({ ...file, type: 'h' });

/** Adds a new base, named after appendfilename, and marks the old one as history. */
export function withNewBase(manifest: Manifest, appendfilename: string, format: BaseFormat): Manifest {
  const sequence = manifest.baseSequence + 1;
  const before = manifest.base === undefined ? [] : [asHistory(manifest.base)];
  return {
    ...manifest,
    base: { name: `${appendfilename}.${sequence}.base.${format}`, sequence, type: 'b' },
    baseSequence: sequence,
    history: [...before, ...manifest.history],
  };
}

/** Adds the single file of an older Redis as the base. */
export function withOldStyleBase(manifest: Manifest, name: string): Manifest {
  return { ...manifest, base: { name, sequence: 1, type: 'b' }, baseSequence: 1 };
}

/** Appends a new increment. */
export function withNewIncrement(manifest: Manifest, appendfilename: string): Manifest {
  const sequence = manifest.incrementSequence + 1;
  const file: AofFile = { name: `${appendfilename}.${sequence}.incr.aof`, sequence, type: 'i' };
  return {
    ...manifest,
    increments: [...manifest.increments, file],
    incrementSequence: sequence,
  };
}

/** Marks the increments before a rewrite as history. `lastIsOpen`: the last one is newer and stays. */
export function withoutRewritten(manifest: Manifest, lastIsOpen: boolean): Manifest {
  const keptFrom = manifest.increments.length - (lastIsOpen ? 1 : 0);
  return {
    ...manifest,
    increments: manifest.increments.slice(keptFrom),
    history: [...manifest.increments.slice(0, keptFrom).map(asHistory), ...manifest.history],
  };
}

export function withoutHistory(manifest: Manifest): Manifest {
  return { ...manifest, history: [] };
}
