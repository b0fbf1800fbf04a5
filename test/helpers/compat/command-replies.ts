/** Parses the replies of COMMAND and COMMAND DOCS, to compare those of two servers. */
import { type Parsed, parseReply } from '../clients/parse-reply.ts';

/** Parsed reply of COMMAND INFO for one command. Sets are sorted. */
interface Info {
  readonly name: string;
  readonly arity: Parsed;
  readonly flags: Parsed[];
  readonly keys: Parsed[];
  readonly categories: Parsed[];
  readonly tips: Parsed[];
  readonly keySpecs: Parsed[];
}

const sorted = (items: Parsed): Parsed[] => [...(items as Parsed[])].sort();

function infos(reply: Parsed): Info[] {
  const [name, arity, flags, first, last, step, categories, tips, keySpecs, subcommands] = reply as Parsed[];
  const own: Info = {
    name: name as string,
    arity: arity as Parsed,
    flags: sorted(flags as Parsed),
    keys: [first, last, step] as Parsed[],
    categories: sorted(categories as Parsed),
    tips: sorted(tips as Parsed),
    keySpecs: keySpecs as Parsed[],
  };
  return [own, ...(subcommands as Parsed[]).flatMap(infos)];
}

/** Removes the notes of key specs, whose text differs from Redis's. */
function withoutNotes(info: Info): Info {
  const keySpecs = info.keySpecs.map((spec) => {
    const items = spec as Parsed[];
    const at = items.indexOf('notes');
    return at < 0 ? items : items.toSpliced(at, 2);
  });
  return { ...info, keySpecs };
}

/** The reply of COMMAND by the full names of commands and subcommands. */
export function commandInfos(reply: string): Map<string, Info> {
  return new Map(
    (parseReply(reply) as Parsed[]).flatMap(infos).map((info) => [info.name, withoutNotes(info)]),
  );
}

/** Descriptive texts and the history differ between servers. */
const ownWords = new Set(['summary', 'complexity', 'replaced_by', 'history']);

/** Converts nested RESP2 maps to objects. Arrays of maps stay arrays. */
function docsOf(reply: Parsed): Record<string, unknown> {
  const items = reply as Parsed[];
  const found: Record<string, unknown> = {};
  for (let i = 0; i < items.length; i += 2) {
    const name = items[i] as string;
    const value = items[i + 1] as Parsed;
    if (ownWords.has(name)) continue;
    if (name === 'arguments') found[name] = (value as Parsed[]).map(docsOf);
    else if (name === 'subcommands') found[name] = commandsOf(value);
    else found[name] = value;
  }
  return found;
}

function commandsOf(reply: Parsed): Record<string, unknown> {
  const items = reply as Parsed[];
  const found: Record<string, unknown> = {};
  for (let i = 0; i < items.length; i += 2) found[items[i] as string] = docsOf(items[i + 1] as Parsed);
  return found;
}

interface ArgumentDocs extends Record<string, unknown> {
  readonly type?: string;
  readonly token?: string;
  readonly flags?: readonly string[];
  readonly arguments?: readonly ArgumentDocs[];
}

/** An argument without the names that releases use for it, and without blocks of a single argument. */
function shapeOf({ arguments: parts, flags, ...argument }: ArgumentDocs): unknown {
  const { name: _name, display_text: _text, key_spec_index: _index, ...own } = argument;
  const shapes = parts?.map(shapeOf);
  const marks = flags && { flags: [...flags].sort() };
  if (own['type'] === 'block' && shapes?.length === 1 && own['token'] === undefined)
    return { ...(shapes[0] as object), ...marks };
  return { ...own, ...marks, ...(shapes && { arguments: shapes }) };
}

/** The forms of the arguments by the full names of commands and subcommands, from `commandDocs`. */
export function argumentShapes(docs: Record<string, unknown>): Map<string, unknown> {
  return new Map(
    Object.entries(docs).flatMap(([name, value]) => {
      const { subcommands = {}, arguments: parts = [], ...own } = value as Record<string, unknown>;
      const shape = { ...own, arguments: (parts as ArgumentDocs[]).map(shapeOf) };
      return [[name, shape] as const, ...argumentShapes(subcommands as Record<string, unknown>)];
    }),
  );
}

/** The reply of COMMAND DOCS by the names of commands, without descriptive texts. */
export function commandDocs(reply: string): Record<string, unknown> {
  return commandsOf(parseReply(reply));
}
