import { describe, expect, it } from 'vitest';
import { commandDocs } from '../../../helpers/compat/command-replies.ts';
import { usePair } from '../../../helpers/compat/compat.ts';
import { needs } from '../../../helpers/servers/engines.ts';

describe('COMMAND DOCS compared with redis-server', needs('redis-server'), () => {
  const pair = usePair();

  it('has the same content for all commands, except for descriptive texts', async () => {
    const { redis, node } = await pair().run(['COMMAND DOCS']);
    const theirs = commandDocs(redis[0] ?? '');
    const ours = commandDocs(node[0] ?? '');
    expect(Object.keys(ours).length).toBeGreaterThan(230);
    expect(ours).toEqual(theirs);
  });
});
