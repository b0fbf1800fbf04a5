/**
 * A terminal of a fixed size with a shell in it, driven as a person does: keys in, the screen out. tmux draws the screen,
 * on a server of its own that ends with the terminal.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { LiveCluster } from '../servers/clusters.ts';
import { until } from '../servers/servers.ts';
import { tribScript } from './run.ts';

const execute = promisify(execFile);

export interface Terminal {
  /** Where the shell starts, and trib keeps its state. */
  readonly dir: string;
  /** Types a command line and Enter; `trib` is the built one. The screen is cleared before. */
  start(line: string): Promise<void>;
  /** Keys by tmux's names: "C-c", "Enter", "y", "Down". */
  press(...keys: string[]): Promise<void>;
  /** What the screen shows now, without blanks at the ends of lines. */
  screen(): Promise<string>;
  /** The screen with the escape sequences of its colours. */
  painted(): Promise<string>;
  /** False while a spinner runs, even between two of its frames. */
  showsCursor(): Promise<boolean>;
  /** The screen as soon as it shows `sight`. */
  see(sight: string | RegExp): Promise<string>;
  /** The screen when the command has ended, without the prompt behind it. */
  ended(): Promise<string>;
  /** `start` and `ended`. */
  run(line: string): Promise<string>;
  /** The exit code of the last command that has ended. */
  exitCode(): number;
  resize(columns: number, rows: number): Promise<unknown>;
  close(): Promise<void>;
}

export interface TerminalOptions {
  readonly columns: number;
  readonly rows?: number;
  readonly env?: Readonly<Record<string, string>>;
}

let opened = 0;

export async function openTerminal({ columns, rows = 50, env = {} }: TerminalOptions): Promise<Terminal> {
  const dir = mkdtempSync(join(tmpdir(), 'trib-terminal-'));
  const socket = `trib-${process.pid}-${opened++}`;
  // The shell writes the exit code of each command here, right before it prompts for the next one.
  const exits = join(dir, 'exits');
  const shellFile = join(dir, 'bashrc');
  writeFileSync(
    shellFile,
    `PS1='$ '; PROMPT_COMMAND='echo $? >> ${exits}'; trib() { '${process.execPath}' '${tribScript}' "$@"; }\n`,
  );
  const { CI: _, NO_COLOR: __, FORCE_COLOR: ___, TMUX: ____, ...inherited } = process.env;
  const environment = {
    ...inherited,
    LC_ALL: 'C.UTF-8',
    XDG_STATE_HOME: dir,
    // `trib up` and `trib down` without --dir must not meet a cluster that somebody else has started.
    TMPDIR: dir,
    ...env,
  };
  const tmux = async (...words: string[]): Promise<string> =>
    (await execute('tmux', ['-u', '-L', socket, '-f', '/dev/null', ...words], { env: environment })).stdout;
  const codes = (): string[] => readFileSync(exits, 'utf8').trim().split('\n');
  let started = 0;

  const screen = async (): Promise<string> => (await tmux('capture-pane', '-p')).replace(/\s+$/, '');
  const see = async (sight: string | RegExp): Promise<string> => {
    let seen = '';
    try {
      await until(async () => {
        seen = await screen();
        return typeof sight === 'string' ? seen.includes(sight) : sight.test(seen);
      }, `${sight} on the screen`);
    } catch (error) {
      throw new Error(`${error}\n${seen}`);
    }
    return seen;
  };
  const press = async (...keys: string[]): Promise<void> => void (await tmux('send-keys', ...keys));
  const ended = async (): Promise<string> => {
    // One prompt was there before the first command.
    await until(() => codes().length > started, 'the end of the command', 90_000).catch(
      async (error: unknown) => {
        throw new Error(`${error}\n${await screen()}`);
      },
    );
    return (await see(/(^|\n)\$$/)).replace(/\n?\$$/, '');
  };
  const start = async (line: string): Promise<void> => {
    await press('C-l');
    await see(/^\$$/);
    started++;
    await tmux('send-keys', '-l', line);
    await press('Enter');
  };

  const window = ['-x', String(columns), '-y', String(rows)];
  await tmux(
    ...['new-session', '-d', ...window, '-c', dir, `bash --rcfile ${shellFile}`, ';'],
    ...['set-option', '-g', 'status', 'off', ';', 'resize-window', ...window],
  );
  await until(() => {
    try {
      return codes().length > 0;
    } catch {
      return false;
    }
  }, 'the shell');
  return {
    dir,
    start,
    press,
    screen,
    painted: () => tmux('capture-pane', '-p', '-e'),
    showsCursor: async () => (await tmux('display-message', '-p', '#{cursor_flag}')).trim() === '1',
    see,
    ended,
    async run(line) {
      await start(line);
      return ended();
    },
    resize: (x, y) => tmux('resize-window', '-x', String(x), '-y', String(y)),
    exitCode: () => Number(codes().at(-1)),
    async close() {
      await tmux('kill-server').catch(() => {});
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

/**
 * A screen as it is on every run: ports and ids of the nodes get numbers by their order, and what depends on the moment
 * (times, how far something is) becomes 0 or N. Everything keeps its length, as far as columns depend on it.
 */
export function steady(
  text: string,
  { ports, ids }: Pick<LiveCluster, 'ports' | 'ids'>,
  { dir }: Pick<Terminal, 'dir'>,
): string {
  let shown = text.replaceAll(dir, 'DIR');
  for (const [index, port] of ports.entries()) {
    const name = String(27_001 + index);
    const id = ids.get(port) ?? '';
    shown = shown
      .replaceAll(`:${port}`, `:${name}`)
      .replaceAll(`-p ${port}`, `-p ${name}`)
      .replaceAll(id.slice(0, 8), `id-${name}`);
  }
  return shown
    .replace(/\d+ keys? \(about .*?\)/g, 'N keys (about N kB)')
    .replace(/(?<=kB\)(?: to \S+)?)\s+in(?:\s+(?:roughly|to|\d+|s|min))+$/gm, '')
    .replace(/(?<=^ +trib reshard \S+ --range )[\d,-]+/gm, 'SLOTS')
    .replace(/\d+ min \d+ s\b|\b[\d.]+ s\b/g, '0.0 s')
    .replace(/^. ([█░]+) +(\d+%.*)$/gm, (_, bar: string, words: string) => {
      const known = words
        .replace(/[\d.]+[kM]?/g, 'N')
        .replace(/(?:N h |N min )?N s left$|(?:N h )?N (?:h|min) left$/, 'N s left');
      return `- ${'█'.repeat(bar.length)} ${known}`;
    });
}
