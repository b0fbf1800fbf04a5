import { expect, it, onTestFinished } from 'vitest';
import { parseInfo } from '../../../src/protocol/text/info.ts';
import { hasTrait, isTested, rdbVersionOf } from '../../../src/protocol/text/releases.ts';
import { versionOf } from '../../../src/protocol/text/server-replies.ts';
import { versionIn } from '../../../src/transfer/readable/format.ts';
import { describeOn, knownServers } from '../../helpers/servers/engines.ts';
import { startStandalone } from '../../helpers/servers/standalone.ts';

describeOn(knownServers, (engine) => {
  it('The table of releases agrees with the server', async () => {
    const { client, stop } = await startStandalone(engine);
    onTestFinished(stop);
    const version = versionOf(parseInfo(await client.text('INFO', 'server')));
    await client.text('SET', 'key', 'value');
    const [payload, functions, sections, commands] = await client.pipeline([
      ['DUMP', 'key'],
      ['FUNCTION', 'DUMP'],
      ['INFO', 'server', 'memory'],
      ['COMMAND', 'INFO', 'cluster|migration', 'cluster|migrateslots'],
    ]);
    expect(isTested(version)).toBe(true);
    expect(rdbVersionOf(version)).toBe(versionIn(payload as Buffer));
    if (version.major >= 7) expect(rdbVersionOf(version)).toBe(versionIn(functions as Buffer));
    expect(hasTrait(version, 'info-sections')).toBe(!(sections instanceof Error));
    expect(hasTrait(version, 'atomic-migration')).toBe(String(commands).includes('cluster|migrat'));
  });
});
