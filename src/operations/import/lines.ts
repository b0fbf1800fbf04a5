/** Output of `trib import`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandImport. */

import type { EventOf, Output } from '../../cli/views/output.ts';
import { notice } from '../../cli/views/terminal/text.ts';
import { counted } from '../../core/counted.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { settledText, skippedKeys } from '../restore/lines.ts';

export const output: Output = {
  pipe: {
    planned: () => [],
    stepStarted: () => [],
    on: {
      'source-counted': countLines,
      'keys-written': ({ names = [], target }) =>
        names.map((name) => `Migrating ${name} to ${formatAddress(target)}: OK`),
      'keys-settled': (event) => [
        `[OK] ${[`${event.written} keys imported`, ...skippedKeys(event)].join(', ')}.`,
      ],
    },
  },
  stop: {
    from: 'step-started',
    stopping: 'Finishing the keys in progress.\nPress Ctrl-C again to exit at once.',
    stopped: 'Stopped. Each key is on the source or in the cluster.',
  },
  terminal: {
    preview: () => ({ heading: 'Import keys into the cluster', steps: 'if-several' }),
    ending: (_event, _steps, settled) => settled && `Imported ${settledText(settled)} in`,
    on: {
      'source-counted': (event, session) =>
        leftOut(event).flatMap((text) => notice('warning', text, session)),
    },
  },
};

function countLines(event: EventOf<'source-counted'>): string[] {
  const { databases, fromDb = 0 } = event;
  // redis-cli prints the line for database 0 even if that is empty.
  const imported = databases.some(({ db }) => db === fromDb)
    ? databases
    : [{ db: fromDb, keys: 0 }, ...databases];
  return [
    ...imported.map(({ db, keys }) => `*** Importing ${keys} keys from DB ${db}`),
    ...leftOut(event).map((text) => `[WARNING] ${text}`),
  ];
}

function leftOut({ others }: EventOf<'source-counted'>): string[] {
  return others.map(
    ({ db, keys }) =>
      `${counted(keys, 'key')} of database ${db} will not be imported: --cluster import takes only database 0.`,
  );
}
