/** Loads the function libraries of a backup into every master that lacks them. */

import { readItems, refuseChanged } from '../../backup/validate.ts';
import type { StepContext, StepOutcome } from '../../context/context.ts';
import { withFlag } from '../../core/advice.ts';
import { TribError } from '../../core/errors.ts';
import { say } from '../../core/text.ts';
import { type LoadFunctions, librariesIn } from '../../plan/steps/restore-files.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { librariesOf } from '../../survey/libraries.ts';

/** Throws a TribError ("unsafe") before anything is loaded if a master has another library of the same name. */
export async function loadFunctions(
  { files, masters }: LoadFunctions,
  context: StepContext,
): Promise<StepOutcome> {
  const found: { file: string; functions: readonly string[] }[] = [];
  for (const verified of files) {
    await refuseChanged(verified);
    found.push({ file: verified.file, functions: await functionsOf(verified.file) });
  }
  const wanted = librariesIn(found);
  const clients = masters.map((node) => context.pool.at(node));
  const missing = await Promise.all(
    clients.map(async (client) => {
      const present = await librariesOf(client);
      return [...wanted].filter(([name, code]) => {
        const other = present.get(name);
        if (other !== undefined && other !== code && !context.moveOptions.replace) {
          throw new TribError(
            'unsafe',
            say`${mention(client.address)} has a function library ${name} that differs from the backup.`,
            {
              hint: withFlag(
                say`To use the library of the backup, add --replace. To skip functions, add --no-functions.`,
                '--replace',
                '--no-functions',
              ),
            },
          );
        }
        return other !== code;
      });
    }),
  );
  if (missing.every((libraries) => libraries.length === 0)) return 'already';
  await Promise.all(
    clients.map(async (client, index) => {
      for (const [, code] of missing[index] ?? [])
        await client.callOrFail(['FUNCTION', 'LOAD', 'REPLACE', Buffer.from(code, 'latin1')], {
          repeatable: true,
        });
    }),
  );
  return 'done';
}

/** Functions precede the first key in an RDB file. */
async function functionsOf(file: string): Promise<string[]> {
  const functions: string[] = [];
  for await (const items of readItems(file)) {
    for (const item of items) {
      if (item.kind === 'key') return functions;
      functions.push(item.code);
    }
  }
  return functions;
}
