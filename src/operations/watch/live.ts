/** Shows the states of a watch on the whole terminal, and scrolls with the keys. */
import type { Session } from '../../cli/session.ts';
import { exitCodes } from '../../core/errors.ts';
import { draw } from './draw.ts';
import type { WatchState } from './sampling/state.ts';
import { Screen } from './screen.ts';

/** Matches one key: an escape sequence or a character. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: keys of a terminal begin with one.
const keysIn = /\x1b[[O][0-9;]*[A-Za-z~]|[\s\S]/g;

const ctrlC = '\x03';

/** Arrows, the keys of vi, page keys and the space bar. */
const rowsByKey = new Map([
  ...['\x1b[A', '\x1bOA', 'k'].map((key) => [key, -1] as const),
  ...['\x1b[B', '\x1bOB', 'j'].map((key) => [key, 1] as const),
  ['\x1b[5~', -10],
  ['\x1b[6~', 10],
  [' ', 10],
]);

export async function showLive(
  states: AsyncIterable<WatchState>,
  { paint, names }: Session,
  end: AbortController,
): Promise<void> {
  let state: WatchState | undefined;
  let [scroll, maxScroll] = [0, 0];
  const show = (): void => {
    if (state === undefined) return;
    const { width, height } = screen;
    const drawing = draw(state, { width, height, scroll, isLive: true }, paint, names);
    maxScroll = drawing.maxScroll;
    screen.show(drawing.lines);
  };
  const onKey = (key: string): void => {
    if (key === ctrlC) process.exitCode = exitCodes.interrupted;
    if (key === ctrlC || key === 'q' || key === 'Q') end.abort();
    const rows = rowsByKey.get(key);
    if (rows === undefined) return;
    scroll = Math.max(0, Math.min(maxScroll, scroll + rows));
    show();
  };
  using screen = new Screen({
    key: (keys) => {
      for (const [key] of keys.matchAll(keysIn)) onKey(key);
    },
    resize: show,
  });
  for await (state of states) {
    // Errors before the first state stay on the normal screen.
    screen.open();
    show();
  }
}
