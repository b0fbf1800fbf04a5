/** Holds every command to what docs/reference/output.md promises for --json and --events. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { commands as all } from '../../src/operations/index.ts';
import { commands, type Scene, type Use } from '../e2e/every-command/commands.ts';
import { withScene } from '../e2e/every-command/plain-scene.ts';
import { tempDir } from '../helpers/data/temp-dirs.ts';
import { signalled, trib } from '../helpers/programs/run.ts';
import { startTrib } from '../sim/world/trib.ts';
import { simulated } from '../sim/world/vitest.ts';
import { currentWorld, type World } from '../sim/world/world.ts';
import { codeWords, documented, documents } from './output-reference.shared.ts';

type Fields = Record<string, unknown>;

const env = { XDG_CONFIG_HOME: tempDir(), XDG_STATE_HOME: tempDir() };
const withoutJson = ['completion', 'node'];
const local = ['up', 'status', 'down'];
/** The second table of the page lists their documents. */
const withOwnDocument = codeWords(
  documents
    .split('documents of their own')[1]
    ?.match(/^\| .*? \|/gm)
    ?.join() ?? '',
);

const lines: Record<string, (scene: Scene) => Pick<Use, 'words'> | Promise<Pick<Use, 'words'>>> = {
  ...commands,
  resume: (scene) => afterInterruption(scene),
  'resume --forget': (scene) => afterInterruption(scene, '--forget'),
  profile: () => ({ words: ['profile', 'list'] }),
};

async function afterInterruption(scene: Scene, ...flags: string[]): Promise<Pick<Use, 'words'>> {
  const slow = [...commands.drain(scene).words, '--rate', '5', '--events'];
  await signalled(slow, 'SIGINT', (stdout) => stdout.includes('slot-moved'), { env });
  return { words: ['resume', scene.seeds, '--yes', ...flags] };
}

function eventsIn(stdout: string): Fields[] {
  const events = stdout
    .split('\n')
    .filter(Boolean)
    .map((line): Fields => JSON.parse(line));
  for (const event of events)
    expect(event).toMatchObject({
      v: 1,
      time: expect.stringMatching(/^\d{4}-.*Z$/),
      type: expect.any(String),
    });
  return events;
}

async function expectPromises(words: readonly string[], flag: string): Promise<void> {
  const [name = ''] = words;
  const { code, stdout, stderr } = await trib([...words.filter((word) => word !== '--json'), flag], { env });
  expect(code, stdout + stderr).toBe(0);
  const ending = {
    ok: true,
    operation: expect.any(String),
    outcome: expect.any(String),
    tookMs: expect.any(Number),
  };
  if (flag === '--json') {
    const document: Fields = JSON.parse(stdout);
    if (name === 'watch' || name === 'keys') return;
    expect(Object.keys(document).filter((field) => !codeWords(documents).has(field))).toEqual([]);
    if (!withOwnDocument.has(name) && !words.includes('--forget')) expect(document).toMatchObject(ending);
    return;
  }
  const events = eventsIn(stdout);
  if (name === 'watch') return;
  expect(events.at(-1)).toMatchObject({ type: 'finished', ...ending });
  for (const { v: _, time: __, type, ...fields } of events) {
    const isKnown = (field: string) =>
      documented.get(String(type))?.has(field) ||
      (['finished', 'jobs'].includes(String(type)) && codeWords(documents).has(field));
    expect([type, Object.keys(fields).filter((field) => !isKnown(field))]).toEqual([type, []]);
  }
}

it('no command is left out', () => {
  expect([...Object.keys(lines), ...local, ...withoutJson]).toEqual(expect.arrayContaining(Object.keys(all)));
});

describe.each(['--json', '--events'])('%s', (flag) => {
  it('of the commands for a local cluster', async () => {
    const dir = ['--dir', join(tempDir(), 'cluster')];
    try {
      await expectPromises(['up', ...dir, '--detach', '--port', '0', '--replicas', '0'], flag);
      await expectPromises(['status', ...dir], flag);
    } finally {
      await expectPromises(['down', ...dir], flag);
    }
  });

  describe('of the other commands', () => {
    simulated();

    it.each(Object.entries(lines))('trib %s', (_, prepare) =>
      withScene(async (scene) => expectPromises((await prepare(scene)).words, flag)),
    );

    it('a signal before the first change', async () => {
      const world = currentWorld() as World;
      const waiting = startTrib(world, ['wait', '7999', flag]);
      await world.sleep(1000);
      waiting.kill('SIGTERM');
      const { code, stdout } = await waiting.exited;
      const error = flag === '--json' ? JSON.parse(stdout).error : eventsIn(stdout).at(-1);
      expect([code, error]).toMatchObject([143, { code: 'terminated', exitCode: 143 }]);
    });

    it.each(Object.keys(all).filter((name) => !withoutJson.includes(name)))(
      'a failure of trib %s',
      async (name) => {
        const { code, stdout } = await trib([name, '--nonsense', flag]);
        const error = {
          code: 'usage',
          exitCode: code,
          message: expect.any(String),
          hint: expect.any(String),
          reason: 'invalid-input',
          retryable: false,
          next: expect.any(Array),
        };
        if (flag === '--json') expect(JSON.parse(stdout)).toEqual({ ok: false, changed: false, error });
        else expect(eventsIn(stdout)).toMatchObject([{ type: 'failed', ...error }]);
      },
    );
  });
});
