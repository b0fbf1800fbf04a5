/** What the tests of refusals.*test.ts share. */
import { onTestFinished } from 'vitest';
import { RawConnection, type RawReply } from '../helpers/clients/raw-connection.ts';

type Line = string | readonly string[];

export const script = (code: string): Line => ['EVAL', code, '1', 'k'];
const textOf = (reply: RawReply): string =>
  Array.isArray(reply) ? `[${reply.map(textOf)}]` : String(reply instanceof Error ? reply.message : reply);

/** Returns a function that sends commands on one connection. */
export async function connect({
  port,
}: {
  readonly port: number;
}): Promise<(...lines: Line[]) => Promise<string[]>> {
  const client = await RawConnection.open(port);
  onTestFinished(() => client.close());
  return async (...lines) =>
    (await client.pipeline(lines.map((line) => (typeof line === 'string' ? line.split(' ') : line)))).map(
      textOf,
    );
}
