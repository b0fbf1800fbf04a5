import { describe, expect, it } from 'vitest';
import { keySlot } from '../../../../src/protocol/slots/key-slot.ts';
import { serveAllSlots, usePair } from '../../../helpers/compat/compat.ts';
import { needs } from '../../../helpers/servers/engines.ts';

/** The elements of a reply that is an array, or a nested one. */
const words = (reply: string | undefined): string[] =>
  (reply ?? '').split('\r\n').filter((line) => !/^[*$]\d+$/.test(line) && line !== '');

describe('keys in cluster mode compared with redis-server', needs('redis-server'), () => {
  const pair = usePair({ directives: ['--cluster-enabled', 'yes', '--cluster-config-file', 'nodes.conf'] });
  serveAllSlots(pair);

  it('rejects other databases', async () => {
    await pair().same(
      'SET a 1',
      'MOVE a 1',
      'COPY a {a}b DB 1',
      'COPY a {a}b DB 16',
      'COPY a {a}b DB 0',
      'COPY a b',
      'RENAME a b',
      'MGET a {a}b',
      'DEL a b',
      'DEL a {a}b',
    );
  });

  it('counts and lists the keys of a slot, and scans and samples all slots', async () => {
    const slot = keySlot('{tag}');
    const keys = Array.from({ length: 40 }, (_, i) => (i < 15 ? `{tag}${i}` : `key:${i}`)).sort();
    await pair().same('FLUSHALL', ...keys.map((key) => `SET ${key} v`));
    await pair().same(
      'DBSIZE',
      `CLUSTER COUNTKEYSINSLOT ${slot}`,
      'CLUSTER COUNTKEYSINSLOT 0',
      'CLUSTER GETKEYSINSLOT 0 10',
      'CLUSTER COUNTKEYSINSLOT 16384',
      `CLUSTER GETKEYSINSLOT ${slot} -1`,
    );
    const seen = new Set<string>();
    let cursor = '0';
    do {
      const { node } = await pair().run([`SCAN ${cursor} COUNT 7`]);
      const [next = '', ...found] = words(node[0]);
      for (const key of found) seen.add(key);
      cursor = next;
    } while (cursor !== '0');
    expect([...seen].sort()).toEqual(keys);
    const { node } = await pair().run([`CLUSTER GETKEYSINSLOT ${slot} 100`, 'KEYS *', 'RANDOMKEY']);
    expect(words(node[0]).sort()).toEqual(keys.filter((key) => key.startsWith('{tag}')));
    expect(words(node[1]).sort()).toEqual(keys);
    expect(keys).toContain(words(node[2])[0]);
    await pair().same('DEL {tag}0 {tag}1', `CLUSTER COUNTKEYSINSLOT ${slot}`, 'DBSIZE');
  });
});
