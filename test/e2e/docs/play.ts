/** Runs an example of a page with its step: prepares what it needs, runs it as written, and checks how it ends. */
import { expect } from 'vitest';
import type { Ran } from '../../helpers/programs/run.ts';
import { openTerminal } from '../../helpers/programs/terminal.ts';
import type { Example } from './read-examples.ts';
import type { Job, Step } from './scene.ts';
import type { DocShell, Running } from './shell.ts';

export class Player {
  readonly #shell: DocShell;
  readonly #examples: readonly Example[];
  #job: Running | undefined;

  constructor(shell: DocShell, examples: readonly Example[]) {
    this.#shell = shell;
    this.#examples = examples;
  }

  async play(example: Example, step: Step = {}): Promise<void> {
    await this.#prepare(step);
    const { text, output, language } = example;
    if (step.printedBy !== undefined) await this.#comparePrinted(text, step.printedBy);
    else if (language !== 'console') for (const line of step.run ?? []) await this.#succeed(line);
    else if (step.until !== undefined) await this.#playUntil(text, step.until, step);
    else if (text.endsWith(' &')) await this.#shell.start(text.slice(0, -2), /^/);
    else if (output !== '') await this.#compareScreen(text, output, step);
    else await this.#succeed(text, step.input, step.code);
  }

  async #prepare(step: Step): Promise<void> {
    const shell = this.#shell;
    shell.forget(step.fresh ?? []);
    for (const [name, content] of Object.entries(step.files ?? {}))
      shell.files.set(name, this.#examples.find(({ key }) => key === content)?.text ?? content);
    for (const line of step.before ?? [])
      await (typeof line === 'string' ? this.#succeed(line) : this.#startJob(line));
    Object.assign(shell.env, step.env);
    await shell.kill(step.kills ?? []);
    for (const line of step.afterKills ?? []) await this.#succeed(line);
    if (step.finishesJob) expect(await this.#job?.ended).toMatchObject({ code: 0 });
    for (const [address, other] of Object.entries(step.alias ?? {})) shell.alias(address, other);
    if (step.restarts) shell.keepPortsOnce();
    if (step.moves !== undefined) await shell.restartAt(...step.moves);
    for (const [word, value] of Object.entries(step.words ?? {})) shell.words.set(word, value);
    for (const [word, address] of Object.entries(step.ids ?? {}))
      shell.words.set(word, await shell.idOf(address));
  }

  async #startJob({ line, sight, signal }: Job): Promise<void> {
    this.#job = await this.#shell.start(line, sight);
    if (signal !== undefined) await this.#job.stop(signal);
  }

  async #succeed(line: string, input?: string, code = 0): Promise<Ran> {
    const ran = await this.#shell.run(line, input);
    expect(ran.code, `exit code of: ${line}\n${this.#shell.original(ran.stdout + ran.stderr)}`).toBe(code);
    return ran;
  }

  async #playUntil(text: string, sight: RegExp, { input, stays }: Step): Promise<void> {
    const running = await this.#shell.start(text, sight, input);
    if (stays) return;
    const { code, stderr } = await running.stop('SIGINT');
    expect([0, 130], stderr).toContain(code);
  }

  /**
   * Compares the output on the page with the first lines on a terminal, regardless of line breaks, colours, durations,
   * node IDs and the hint that only a slow move prints. "..." on the page stands for any text.
   */
  async #compareScreen(
    text: string,
    output: string,
    { code = 0, varies = [], columns = 200 }: Step,
  ): Promise<void> {
    const { env, dir } = this.#shell;
    // A reader would answer the question, which the page leaves out.
    const terminal = await openTerminal({ columns, rows: 200, env: { ...env, REDISCLI_CLUSTER_YES: '1' } });
    try {
      await terminal.run(`cd '${dir}'`);
      const screen = await terminal.run(await this.#shell.translate(text));
      const shown = this.#shell.original(screen.slice(screen.indexOf('\n') + 1));
      const parts = inOneLine(output, varies).split('...');
      const screens = `The page shows:\n${output}\nThe terminal shows:\n${shown}\n`;
      expect(firstMissing(parts, inOneLine(shown, varies)), screens).toBeUndefined();
      expect(terminal.exitCode()).toBe(code);
    } finally {
      await terminal.close();
    }
  }

  /**
   * Compares a JSON document, except for its time, for the nodes, which the page leaves out, and for notes, which are
   * about hosts: here all nodes are on one.
   */
  async #comparePrinted(text: string, [line, code]: readonly [string, number]): Promise<void> {
    const { stdout } = await this.#succeed(line, undefined, code);
    const found = JSON.parse(stdout, (_, value) => this.#originalValue(value));
    expect(found).toEqual({
      ...JSON.parse(text),
      tookMs: expect.any(Number),
      nodes: expect.any(Array),
      notes: expect.any(Array),
    });
  }

  #originalValue(value: unknown): unknown {
    if (typeof value === 'string') return this.#shell.original(value);
    if (typeof value !== 'object' || value === null || !('host' in value && 'port' in value)) return value;
    const [host, port] = this.#shell.original(`${value.host}:${value.port}`).split(':');
    return { ...value, host, port: Number(port) };
  }
}

/** `text` must begin with the first part, and have the others in their order. */
function firstMissing(parts: readonly string[], text: string): string | undefined {
  let end = 0;
  for (const [index, part] of parts.map((each) => each.trim()).entries()) {
    const at = text.indexOf(part, end);
    if (at < 0 || (index === 0 && at > 0)) return part;
    end = at + part.length;
  }
  return undefined;
}

function inOneLine(text: string, varies: readonly RegExp[]): string {
  return (
    varies
      .reduce((steady, pattern) => steady.replace(pattern, 'N'), text)
      .replace(/\b[\da-f]{8}(?= +(?:master|replica)\b)/g, 'ID')
      .replace(/\(about [\d.]+ \w+\)/g, '(about N kB)')
      // A plan says how long it takes only on a machine that is slow enough.
      .replace(/(?<=\(about N kB\)(?: to \S+)?) in \d+ to \d+ s/g, '')
      .replace(/^• Press p to pause.*/m, '')
      .replace(/\s+/g, ' ')
      .replace(/ (in|after) [\d.]+ m?s\b/g, ' $1 some time')
      .trim()
  );
}
