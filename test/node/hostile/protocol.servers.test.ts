import { connect } from 'node:net';
import { describe, expect, it } from 'vitest';
import { request } from '../../../src/protocol/resp/encode.ts';
import { bounded } from '../../helpers/clients/bounded.ts';
import { usePair } from '../../helpers/compat/compat.ts';
import { needs } from '../../helpers/servers/engines.ts';

/**
 * Sends these bytes (latin1), ends the stream and returns everything that the server sends until
 * it closes the connection.
 */
function answerTo(port: number, bytes: string): Promise<string> {
  return new Promise((resolve, reject) => {
    let received = '';
    const socket = connect({ port, host: '127.0.0.1', noDelay: true }, () => socket.end(bytes, 'latin1'));
    socket.setEncoding('latin1');
    socket.on('data', (chunk: string) => {
      received += chunk;
    });
    // A server that closes immediately may reset the connection while data is in transit.
    socket.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ECONNRESET' && error.code !== 'EPIPE') reject(error);
    });
    socket.on('close', () => resolve(received));
  });
}

const PING = '*1\r\n$4\r\nPING\r\n';

const garbage: Readonly<Record<string, string>> = {
  'too many arguments': '*2147483648\r\n',
  'a negative argument count': `*-1\r\n*-2147483648\r\n${PING}`,
  'a zero argument count': `${'*0\r\n'.repeat(10_000)}${PING}`,
  'an argument count that overflows 64 bits': '*18446744073709551617\r\n$4\r\nPING\r\n',
  'an argument count with many digits': `*${'1'.repeat(100)}\r\n`,
  'an unterminated argument count': `*${'1'.repeat(65_537)}`,
  'an argument count that is not a number': '*abc\r\n',
  'an argument count with a leading zero': '*01\r\n$4\r\nPING\r\n',
  'an argument length that overflows 64 bits': '*1\r\n$9223372036854775808\r\n',
  'an argument longer than the limit': '*1\r\n$536870913\r\n',
  'a negative argument length': '*1\r\n$-1\r\n',
  'an argument without a length': '*1\r\n:4\r\nPING\r\n',
  'an unterminated argument length': `*1\r\n$${'1'.repeat(65_537)}`,
  'other bytes instead of a line break': `*1\r\n$4\r\nPINGxx${PING}`,
  'an empty command name': '*1\r\n$0\r\n\r\n*2\r\n$0\r\n\r\n$1\r\na\r\n',
  'a very long command name': request(['x'.repeat(100_000), 'y'.repeat(100_000)]),
  'an unknown command with many arguments': request([
    'NOSUCH',
    ...Array.from({ length: 1000 }, () => 'x'.repeat(1000)),
  ]),
  'empty lines': `${'\r\n'.repeat(50_000)}PING\r\n`,
  'an unterminated inline command': 'x'.repeat(65_537),
  'an inline command with many arguments': `${'a '.repeat(30_000)}\r\n`,
  'an unbalanced quote': '"PING\r\n',
  'text directly after a closing quote': "'PING'x\r\n",
  'a zero byte': '\0\u0001\u0002\r\nPING\r\n',
  'an HTTP request': 'POST / HTTP/1.1\r\nHost: x\r\n\r\n',
  'an HTTP header line': 'Host: x\r\n',
};

const withoutPassword: Readonly<Record<string, string>> = {
  'many arguments': '*11\r\n',
  'a long argument': '*2\r\n$16385\r\n',
  'the maximum number of arguments': request(Array.from({ length: 10 }, () => 'x')),
  'a wrong password': request(['AUTH', 'x'.repeat(16_000)]),
  'HELLO with a wrong password': request(['HELLO', '3', 'AUTH', 'default', 'x']),
};

describe('invalid requests', needs('redis-server'), () => {
  const pair = usePair();
  const both = (bytes: string): Promise<string[]> =>
    Promise.all([pair().redis, pair().node].map(({ port }) => answerTo(port, bytes)));

  it.each(Object.entries(garbage))('%s', async (_name, bytes) => {
    const [redis, node] = await both(bytes);
    expect(node).toBe(redis);
  });

  it.each(Object.entries(withoutPassword))('before authentication: %s', async (_name, bytes) => {
    await pair().run(['CONFIG SET requirepass secret']);
    try {
      const [redis, node] = await both(bytes);
      expect(node).toBe(redis);
    } finally {
      await pair().run(['CONFIG SET requirepass ']);
    }
  });

  it('a request in many small packets takes linear time', async () => {
    const { port } = pair().node;
    const value = 'x'.repeat(8 * 2 ** 20);
    const bytes =
      request(['SET', 'key', value]) + request(['DEL', ...Array.from({ length: 20_000 }, () => 'a')]);
    await bounded({ cpuMs: 20_000, heldMiB: 200 }, async () => {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true });
      for (let at = 0; at < bytes.length; at += 1000) {
        const chunk = bytes.slice(at, at + 1000);
        if (!socket.write(chunk, 'latin1')) await new Promise((resolve) => socket.once('drain', resolve));
      }
      await new Promise((resolve) => socket.once('data', resolve));
      socket.destroy();
    });
    expect(await pair().node.client.text('STRLEN', 'key')).toBe(String(value.length));
  });
});
