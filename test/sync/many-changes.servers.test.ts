/** More keys change at once than memory holds names for. Long names make that cheap. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startTrib } from '../helpers/programs/running-program.ts';
import { until } from '../helpers/servers/servers.ts';
import { type Engines, fromServer, sideBySide } from './scene.ts';

const engines: Engines = ['redis-server', 'redis-server'];
const start = () => fromServer(engines, ['--repl-backlog-size', '100mb'], { masters: 1 });
/** Changes key:0 to key:99 among 52 MB of other names, all in one slot with the key {a}. */
const burst = `for i = 0, 3499 do
  redis.call('set', '{a}' .. i .. string.rep('n', 15000), 1)
  if i % 35 == 0 then redis.call('set', 'key:' .. i / 35, 'second') end
end`;

describe('a burst of changes', sideBySide(engines), () => {
  it('is copied by name', async () => {
    await using scene = await start();
    await scene.from.call('SET', '{a}', 1);
    await scene.sync();
    await scene.from.call('EVAL', burst, 0);
    expect(await scene.sync()).toMatchObject({ isContinued: true, written: 3600 });
    expect(await scene.to.call('DBSIZE')).toBe(3601);
  });

  it('is not lost if trib is killed while names are spilled', async () => {
    await using scene = await start();
    await scene.fill(100);
    await scene.sync();
    await scene.from.call('EVAL', burst, 0);
    const file = join(scene.dir, readdirSync(scene.dir).find((name) => name.endsWith('.json')) ?? '');
    const isPastBurst = () => JSON.parse(readFileSync(file, 'utf8')).feeds[0].copied.offset > 52e6;
    const sync = startTrib(['sync', ...scene.words, '--yes', '--state-dir', scene.dir, '--rate', '1000']);
    await until(isPastBurst, 'the first round', 60_000).finally(() => sync.signal('SIGKILL'));
    await sync.ended;
    expect(await scene.to.call('DBSIZE')).toBeLessThan(3600);
    await scene.sync();
    for (let at = 0; at < 100; at++) expect(String(await scene.to.call('GET', `key:${at}`))).toBe('second');
    expect(await scene.to.call('DBSIZE')).toBe(3600);
  });
});
