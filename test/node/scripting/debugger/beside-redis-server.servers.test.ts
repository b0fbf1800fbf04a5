/** Runs the same sessions with redis-server's script debugger and the node's, and compares the output. */

import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { type DebuggedScript, DebuggingClient, type DebugWord } from '../../../helpers/clients/debugging.ts';
import { type Pair, usePair } from '../../../helpers/compat/compat.ts';
import { tempDir } from '../../../helpers/data/temp-dirs.ts';
import { needs } from '../../../helpers/servers/engines.ts';

interface Conversation extends DebuggedScript {
  /** Debugger commands, split at spaces. */
  readonly say: readonly (string | readonly string[])[];
}

const steps = (count: number): string[] => Array<string>(count).fill('s');

const conversations: Readonly<Record<string, Conversation>> = {
  'a script step by step': {
    body: `local a = redis.call('get', KEYS[1])
local t = {1, 2, {x = 1.5}}
local function f(n)
  redis.debug('in f', n, t, nil, true, 1e100)
  return n + 1
end
local ok, e = pcall(function()
  redis.call('lpush', KEYS[1], 'x')
end)
redis.breakpoint()
local z = f(3)
redis.call('set', KEYS[1], 'changed')
return {z, e}
`,
    keys: ['string'],
    args: ['v'],
    say: [
      ...['print', 's', 's', 'p a', 'p KEYS', 'p ARGV', 'p nope', 'b 5', 'b', ...steps(4)],
      ...['t', 's', 'c', 'c', 't', 'p', 'p t', 'p z', 'l', 'l 1 1', 'l 0 1', 'whole', 'b -5', 'c'],
    ],
  },
  'stops in functions that Lua calls back': {
    body: `local t = {5, 3, 4}
table.sort(t, function(a, b)
  return a < b
end)
local mt = setmetatable({}, {__index = function(_, k)
  return k .. '!'
end})
local s = mt.x
s = string.gsub(s, 'x', function(c)
  return 'A'
end)
for i, v in (function() return ipairs(t) end)() do
  s = s .. v
end
return s`,
    say: ['b 3 6 10', 'c', 'trace', 'p', 'c', 'c', 'c', 'c', 't', 'p _', 'p k', 's', 's', 'b 0', 'c'],
  },
  coroutines: {
    body: `local co = coroutine.wrap(function(a)
  local b = coroutine.yield(a + 1)
  return b
end)
local x = co(1)
x = co(x)
return x`,
    say: ['s', 's', 'p a', 'p co', 't', 's', 's', 's', 'p', 's', 's'],
  },
  'invalid breakpoints': {
    body: 'local a = 1\nlocal b = 2\nreturn a + b',
    say: ['b', 'b 9', 'b x', 'b 2 2', 'b -3', 'b 3 -3 -3', 'b 0', 'b', 'c'],
  },
  'evaluated code': {
    body: 'local a = 1\nreturn a',
    say: [
      ...['s', 'e a', ['e', '1 + 1'], ['eval', 'KEYS'], ['e', "for i = 1, 2 do redis.debug('x', i) end"]],
      ...[
        ['e', 'bad syntax here'],
        ['e', "error('x', 0)"],
        ['e', "error('x')"],
        ['e', 'x = 1'],
        ['e', '{1, 2, nil, 4}'],
        ['e', '{{{{{{{{{{{{1}}}}}}}}}}}}'],
        ['e', "'a\\nb\\1\"'"],
        ['e', 'redis.breakpoint()'],
      ],
      'c',
    ],
  },
  'commands of the debugger client': {
    body: 'local a = 1\nreturn redis.call("llen", "list")',
    say: [
      ...['r set k v', 'r get k', 'r nosuch', 'redis lpush k 1', 'r rpush list a b c d e f g h i j', 'r'],
      ...['r lrange list 0 -1', 'r hset hash f 1', 'r get nothing', 'r incr list', ['e', 'redis.setresp(3)']],
      ...[
        'r hgetall hash',
        'r smembers nothing',
        'r zadd z 1.5 m',
        'r zscore z m',
        'r get nothing',
        's',
        's',
      ],
    ],
  },
  'truncated replies': {
    body: "local long = string.rep('x', 300)\nredis.call('echo', long)\nreturn 1",
    say: ['m', 's', 'p', 'p', 'm 10', 'p', 'maxlen 70', 's', 'm 0', 'p', 'm x', 'c'],
  },
  'unknown debugger commands': { body: 'return 1', say: ['x', 'HELP', 'L', 'sx', 's\0x', 'c'] },
  'a script that fails': { body: 'local a\nreturn a.x', say: ['s', 's'] },
  'a command that fails': { body: "return redis.call('lpush', 'string', 1)", say: ['s'] },
  'errors created by the script': {
    body: "local a = redis.error_reply('MY error')\nlocal b = redis.pcall('set')\nreturn {a, b}",
    say: ['s', 's', 's'],
  },
  abort: { body: 'local a = 1\nreturn a', say: ['s', 'abort'] },
  'abort inside pcall': { body: 'pcall(function()\n  local a = 1\nend)\nreturn 2', say: ['s', 'a', 's'] },
  'a script that cannot be compiled': { body: 'local a = \nreturn 1', say: [] },
  'an empty script': { body: '\n\n', say: [] },
  'a read-only script': {
    body: "#!lua flags=no-writes\nlocal a = redis.pcall('set', 'k', 1)\nreturn a",
    say: ['s', 's'],
  },
};

/** Runs a session and returns its output, without memory addresses. */
async function transcript(
  port: number,
  mode: DebugWord,
  { say, ...script }: Conversation,
): Promise<string[]> {
  const client = await DebuggingClient.open(port);
  const lines = [`EVAL -> ${await client.begin(mode, script)}`];
  for (const words of say) {
    if (client.ended) break;
    const said = typeof words === 'string' ? words.split(' ') : words;
    lines.push(`${said.join(' ')} -> ${await client.say(...said)}`);
  }
  while (!client.ended) {
    const reply = await client.say('c');
    if (reply === '') throw new Error(`The connection closed early, after:\n${lines.join('\n')}`);
    lines.push(reply);
  }
  await client.untilClosed();
  return lines.map((line) => line.replace(/@0x[\da-f]+/g, '@'));
}

async function fill(pair: Pair): Promise<void> {
  await pair.reset();
  await pair.run(['SET string hello']);
}

describe('the script debugger compared with redis-server', needs('redis-server'), () => {
  const pair = usePair();

  describe.each(['YES', 'SYNC'] as const)('SCRIPT DEBUG %s', (mode) => {
    it.each(Object.entries(conversations))('%s', async (_name, conversation) => {
      await fill(pair());
      const redis = await transcript(pair().redis.port, mode, conversation);
      expect(await transcript(pair().node.port, mode, conversation)).toEqual(redis);
      // Compare what remains of the script's writes.
      await pair().same('DBSIZE', 'GET string', 'GET k', 'LRANGE list 0 -1');
    });
  });

  it('SCRIPT DEBUG errors', async () => {
    await pair().reset();
    await pair().same('PING', 'SCRIPT DEBUG YES');
    await pair().same('SCRIPT DEBUG SYNC');
    await pair().same(`EVALSHA ${'0'.repeat(40)} 0`);
    await pair().same('SCRIPT DEBUG NO');
    await pair().same(['EVAL', 'return 1', 0]);
  });

  describe('redis-cli', () => {
    let dir = '';
    beforeAll(() => {
      dir = tempDir();
      writeFileSync(
        join(dir, 'script.lua'),
        "local n = redis.call('incr', KEYS[1])\nredis.breakpoint()\nlocal t = {n, ARGV[1]}\nreturn t\n",
      );
    });

    it.each(['--ldb', '--ldb-sync-mode'])('%s --eval', async (option) => {
      await fill(pair());
      const run = (port: number): Promise<string> =>
        new Promise((resolve, reject) => {
          const args = ['-p', String(port), option, '--eval', join(dir, 'script.lua'), 'n', ',', 'v'];
          const child = execFile('redis-cli', args, { timeout: 30_000 }, (failure, stdout, stderr) =>
            failure ? reject(failure) : resolve(stdout + stderr),
          );
          child.stdin?.end('help\ns\np\nc\nlist\nrestart\nw\nb 4\nc\nt\nc\nc\nget n\nquit\n');
        });
      const ofRedis = await run(pair().redis.port);
      expect(ofRedis).toContain('Lua debugging session ended');
      expect(await run(pair().node.port)).toBe(ofRedis);
    });
  });
});
