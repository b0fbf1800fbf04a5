/** Gets a password from the command of --pass-command, and again when a login is refused: tokens expire. */

import { spawn } from 'node:child_process';
import { messageOf, TribError } from '../../core/errors.ts';
import { enforce, limits } from '../../core/limits.ts';
import type { Credentials } from '../../protocol/text/addresses.ts';
import { decode, requireText } from '../files/text.ts';

/** A command that has printed the refused password again is not run for this long: it may ask for a passphrase. */
const restMs = 2000;

/** `name`: the flag, for errors. `onPassword` receives each password. Throws a TribError ("auth"). */
export async function credentialsByCommand(
  username: string | undefined,
  command: string,
  name: string,
  onPassword: (password: string) => void,
): Promise<Credentials> {
  let renewal: Promise<void> | undefined;
  let restsUntilMs = 0;
  const read = async (): Promise<string> => {
    const password = requireText(await firstLineOf(command, name), name);
    onPassword(password);
    return password;
  };
  const update = async (): Promise<void> => {
    const password = await read();
    if (password === credentials.password) restsUntilMs = performance.now() + restMs;
    credentials.password = password;
  };
  const credentials = {
    username,
    password: await read(),
    async renew(refused: string): Promise<boolean> {
      if (credentials.password === refused && performance.now() >= restsUntilMs) {
        // Many connections are refused at once.
        renewal ??= update().finally(() => {
          renewal = undefined;
        });
        await renewal;
      }
      return credentials.password !== refused;
    },
  };
  return credentials;
}

/** The command cannot read a pipe on standard input, which holds the answers for trib. */
function firstLineOf(command: string, name: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const fail = (what: string): void =>
      reject(
        new TribError('auth', `The command of ${name} ${what}.`, {
          hint: 'It must print the password as its first line, and exit with 0.',
        }),
      );
    const child = spawn(command, {
      shell: true,
      stdio: [process.stdin.isTTY ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    });
    const chunks: Buffer[] = [];
    const output = (): string => decode(Buffer.concat(chunks));
    const end = (code: number | null, signal: string | null): void => {
      const [line = ''] = output().split(/\r?\n/, 1);
      if (code !== 0) fail(code === null ? `was ended by ${signal}` : `exited with ${code}`);
      else if (line === '') fail('printed no password');
      else resolve(line);
    };
    let size = 0;
    child.stdout.on('data', (chunk: Buffer) => {
      size += chunk.length;
      try {
        enforce(limits.line, size);
        chunks.push(chunk);
      } catch (error) {
        fail(`printed too much: ${messageOf(error)}`);
        child.stdout.destroy();
        child.kill();
      }
    });
    child.once('error', ({ message }) => fail(`cannot be started: ${message}`));
    // An agent that the command has started may keep the pipe open.
    child.once('exit', (code, signal) =>
      output().includes('\n') ? end(code, signal) : child.once('close', end),
    );
  });
}
