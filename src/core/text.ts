/**
 * Defines the text of a message as data. Its lines, commands, nodes, flags and lists are parts that a view can show in its
 * own way, so that no code has to search a sentence for them. render.ts turns a text into a string. Pure.
 *
 * say`${mention(node)} owns slots ${slotList(ranges)}. Add --yes.` has a node, a list of slots and a flag. A terminal shows
 * the node by its short name and cuts a long list, and `trib --cluster` writes the flag as --cluster-yes.
 */

export interface Flag {
  /** With its dashes: "--range". */
  readonly name: string;
  readonly value?: string | undefined;
}

/** A command that trib advises. The command line adds its connection flags later (cli/access/advised-access.ts). */
export interface AdvisedCommand {
  /** "trib" or "redis-cli"; "sentinel" for a line of a Sentinel's file. Empty for the command that was typed. */
  readonly program: string;
  /** The command of trib, such as "fix". Empty for other programs. */
  readonly name: string;
  readonly operands: readonly string[];
  readonly flags: readonly Flag[];
  /** A shell command that prints the password, which the program reads from a pipe. */
  readonly passwordFrom?: string | undefined;
}

/** Something that a sentence names. Pipes, JSON and the library get its `words`. */
export type Mention =
  | { readonly of: 'node' | 'flag'; readonly words: string }
  | { readonly of: 'slots'; readonly words: string; readonly brief: string };

export type Piece = string | AdvisedCommand | Mention;

export interface Line {
  readonly pieces: readonly Piece[];
  /**
   * A line with a role belongs to the line before it. A "detail" is a sentence or a command, and a "verbatim" line is never
   * wrapped or changed. A list has an "item" for each name, and may end with the number of "unnamed" items.
   */
  readonly role?: 'detail' | 'verbatim' | 'item' | 'unnamed' | undefined;
}

/**
 * A string is always plain words on one line, because it may come from a user, a file or a server. Only `say` and
 * `joinText` begin a new line, and only `advice` makes a command.
 */
export type Text = Piece | { readonly lines: readonly Line[] };

export function isCommand(piece: Piece | undefined): piece is AdvisedCommand {
  return typeof piece === 'object' && 'program' in piece;
}

/** Tag for a text with parts: say`See ${advice`trib check`}.` Only the template itself can have line ends and flags. */
export function say(template: TemplateStringsArray, ...values: readonly (Text | number)[]): Text {
  const literals = templates.getOrInsertComputed(template, () => template.map(withFlags));
  return concatenated(literals.flatMap((literal, at) => [literal, values[at] ?? '']));
}

const templates = new WeakMap<TemplateStringsArray, readonly Text[]>();

function withFlags(literal: string): Text {
  const pieces = literal.split(/(?<![\w-])(--[a-z][a-z-]*[a-z])/);
  return concatenated(pieces.map((words, at) => (at % 2 === 0 ? ownLines(words) : mentionFlag(words))));
}

/** Names a flag that is not written in a template. `name` has its dashes. */
export function mentionFlag(name: string): Mention {
  return { of: 'flag', words: name };
}

/** Joins texts as `Array.join` joins strings. The separator may begin a new line. */
export function joinText(texts: Iterable<Text>, separator = '\n'): Text {
  return concatenated([...texts].flatMap((text, at) => (at === 0 ? text : [ownLines(separator), text])));
}

/** Joins sentences with spaces, and leaves out empty ones. */
export function sentences(...texts: readonly (Text | undefined)[]): Text {
  return joinText(
    texts.flatMap((text) => text || []),
    ' ',
  );
}

/** Splits a string into lines. It must be trib's own, such as a text that an earlier release has saved. */
export function ownLines(text: string): Text {
  return textOfLines(text.split('\n').map((line) => ({ pieces: [line] })));
}

function concatenated(texts: readonly (Text | number)[]): Text {
  let line: { pieces: Piece[]; role?: Line['role'] } = { pieces: [] };
  const lines = [line];
  for (const text of texts)
    for (const [at, { pieces, role }] of linesOfText(typeof text === 'number' ? `${text}` : text).entries()) {
      if (at > 0) {
        line = { pieces: [] };
        lines.push(line);
      }
      if (role !== undefined && line.pieces.length === 0) line.role = role;
      for (const piece of pieces) append(line.pieces, piece);
    }
  return textOfLines(lines);
}

/** Words are joined with those before them, so that equal texts have equal pieces. */
function append(pieces: Piece[], piece: Piece): void {
  const last = pieces.at(-1);
  if (typeof piece === 'string' && typeof last === 'string') pieces[pieces.length - 1] = last + piece;
  else if (piece !== '') pieces.push(piece);
}

export function linesOfText(text: Text): readonly Line[] {
  return typeof text === 'object' && 'lines' in text ? text.lines : [{ pieces: [text] }];
}

/** The inverse of `linesOfText`. Plain words on one line become a string. */
export function textOfLines(lines: readonly Line[]): Text {
  const [{ pieces, role } = { pieces: [] }] = lines;
  return lines.length <= 1 && pieces.length <= 1 && role === undefined ? (pieces[0] ?? '') : { lines };
}

/** Makes a text a detail of the line before it. */
export function detail(text: Text): Text {
  return textOfLines(linesOfText(text).map((line, at) => (at === 0 ? { ...line, role: 'detail' } : line)));
}

/** Puts each of the details on a line of its own below the heading. */
export function withDetails(heading: Text, details: readonly Text[]): Text {
  return joinText([heading, ...details.map(detail)]);
}

/** Returns lines that views neither wrap nor change, such as those of a shell script. */
export function verbatim(...lines: readonly string[]): Text {
  return textOfLines(lines.map((line) => ({ pieces: [line], role: 'verbatim' })));
}

/** Splits a text before each line that does not belong to the one before it, and drops empty lines. */
export function paragraphsOf(text: Text): Text[] {
  const paragraphs: Line[][] = [];
  for (const line of linesOfText(text))
    if (line.role !== undefined && paragraphs.length > 0) paragraphs.at(-1)?.push(line);
    else paragraphs.push([line]);
  return paragraphs.map(textOfLines).filter((paragraph) => paragraph !== '');
}

export function commandsIn(text: Text): AdvisedCommand[] {
  return linesOfText(text).flatMap(({ pieces }) => pieces.filter(isCommand));
}

function mapParts(text: Text, change: (part: AdvisedCommand | Mention) => Piece): Text {
  if (typeof text === 'string') return text;
  return textOfLines(
    linesOfText(text).map((line) => {
      const pieces: Piece[] = [];
      for (const piece of line.pieces) append(pieces, typeof piece === 'string' ? piece : change(piece));
      return { ...line, pieces };
    }),
  );
}

export function mapCommands(text: Text, change: (command: AdvisedCommand) => AdvisedCommand): Text {
  return mapParts(text, (part) => (isCommand(part) ? change(part) : part));
}

/** Puts words in the place of mentions. A mention stays if `change` has none for it. */
export function mapMentions(text: Text, change: (mention: Mention) => string | undefined): Text {
  return mapParts(text, (part) => (isCommand(part) ? part : (change(part) ?? part)));
}

/** Returns the words and commands of a line, with the words of each mention in its place. */
export function wordsAndCommands({ pieces }: Line): (string | AdvisedCommand)[] {
  const joined: (string | AdvisedCommand)[] = [];
  for (const piece of pieces)
    append(joined, typeof piece === 'string' || isCommand(piece) ? piece : piece.words);
  return joined;
}

/**
 * Returns a key under which texts that read the same are equal, for a Set or a Map. The value may hold several texts. Mentions
 * count as their words, because a text that was read from a file can have more of them than a fresh one.
 */
export function keyOfTexts(value: Text | object): string {
  const isText = (field: unknown): field is Text =>
    typeof field === 'object' && field !== null && ('lines' in field || 'words' in field);
  return JSON.stringify(value, (_, field: unknown) =>
    isText(field) ? mapMentions(field, ({ words }) => words) : field,
  );
}

/** Returns each text once. Texts with parts are objects, so a Set would not find the equal ones. */
export function distinctTexts(texts: Iterable<Text>): Text[] {
  return [...new Map(Array.from(texts, (text) => [keyOfTexts(text), text])).values()];
}
