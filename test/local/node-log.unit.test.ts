import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { denialInLog, failedStart, LOG_FILE } from '../../src/local/node-log.ts';
import { useTempDir } from '../helpers/data/temp-dirs.ts';

const temp = useTempDir();
const unknown = 'Bad directive or wrong number of arguments';

it.each([
  ['user a b', "Error in user declaration 'b': Syntax error", '--set NAME=VALUE'],
  ['requirepas sesame', unknown, 'Correct or remove'],
  ['cluster-announce-hostname "box"', unknown, 'Redis 7.0'],
])('says what to do about the line %s, also at a second start', (line, reply, advice) => {
  writeFileSync(
    temp(LOG_FILE),
    `Reading the configuration file, at line 78\n>>> '${line}'\n${reply}\n`.repeat(2),
  );
  const { reason, hint, message } = failedStart(7000, temp('.'), 'exit 1');
  expect([reason, hint]).toEqual(['failed', expect.stringContaining(advice)]);
  expect(message).not.toMatch(/78|sesame/);
});

it('finds why a master refuses its replica', () => {
  const denial = "NOPERM User default has no permissions to run the 'psync' command";
  writeFileSync(
    temp(LOG_FILE),
    `# Unexpected reply to PSYNC from master: -${denial}\n* Retrying with SYNC...\n`,
  );
  expect(denialInLog(temp('.'))).toBe(denial);
});
