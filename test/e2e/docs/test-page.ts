/** Defines a test for each example of a page. */

import { afterAll, beforeAll, describe, it } from 'vitest';
import { needs } from '../../helpers/servers/engines.ts';
import { freePort } from '../../helpers/servers/servers.ts';
import { Player } from './play.ts';
import { readExamples } from './read-examples.ts';
import { isNotRun, scenes } from './scenes.ts';
import { DocShell } from './shell.ts';

/**
 * Draws ports until they start again at the lowest. The next ones then ascend as the addresses on a page do, which
 * matters because trib sorts nodes by address.
 */
async function skipToLowestPorts(): Promise<void> {
  for (let [last, port] = [0, await freePort()]; port > last;) [last, port] = [port, await freePort()];
}

export function testPage(page: string): void {
  const { engine = 'redis-server', steps = {} } = scenes[page] ?? {};
  const examples = readExamples(page);
  describe(`the examples of ${page}`, needs('redis-server', engine), () => {
    let shell: DocShell;
    let player: Player;
    beforeAll(async () => {
      await skipToLowestPorts();
      shell = new DocShell(engine);
      player = new Player(shell, examples);
    });
    afterAll(() => shell.close());

    for (const example of examples) {
      const { line, key } = example;
      if (!isNotRun(page, key)) it(`line ${line}: ${key}`, () => player.play(example, steps[key]));
    }
  });
}
