/** What the tests of info.*test.ts share. */
import type { Standalone } from '../../helpers/servers/standalone.ts';

/** Field names by section. */
export function fieldsOf(info: string): Map<string, string[]> {
  const sections = new Map<string, string[]>();
  for (const part of info.split('\r\n\r\n')) {
    const [title = '', ...lines] = part.split('\r\n').filter((line) => line !== '');
    sections.set(
      title,
      lines.map((line) => line.slice(0, line.indexOf(':'))),
    );
  }
  return sections;
}

export async function fill({ client }: Standalone): Promise<void> {
  await client.text('SET', 'a', 1);
  await client.text('SET', 'b', 1, 'EX', 100);
  await client.call('INCR', 'a', 'wrong');
}
