/** Output of `trib import`; pipes get redis-cli's lines. Source: redis-cli.c clusterManagerCommandImport. */

import type { Session } from '../../cli/session.ts';
import type { Output } from '../../cli/views/output.ts';
import { counted, notice } from '../../cli/views/terminal/text.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import type { TribEvent } from '../../runtime/events.ts';
import { settledText } from '../restore/lines.ts';

export const output: Output = {
  pipe: { planned: () => [], stepStarted: () => [], event: eventLines },
  terminal: {
    preview: () => ({ heading: 'Import keys into the cluster', steps: 'if-several' }),
    ending: (_event, _steps, settled) => settled && `Imported ${settledText(settled)} in`,
    event(event, session) {
      if (event.type !== 'source-counted') return undefined;
      return event.others.flatMap(({ db, keys }) => {
        const text = `${counted(keys, 'key')} of database ${db} will not be imported: the cluster does not have that database. ${intoDatabase0(db)}`;
        return notice('warning', text, session);
      });
    },
  },
};

function intoDatabase0(db: number): string {
  return `--from-db ${db} imports it into database 0.`;
}

function eventLines(event: TribEvent, { paint }: Session): string[] {
  switch (event.type) {
    case 'source-counted': {
      const { databases, others, fromDb = 0 } = event;
      // redis-cli prints the line for database 0 even if that is empty.
      const imported = databases.some(({ db }) => db === fromDb)
        ? databases
        : [{ db: fromDb, keys: 0 }, ...databases];
      return [
        ...imported.map(({ db, keys }) => `*** Importing ${keys} keys from DB ${db}`),
        ...others.map(
          ({ db, keys }) =>
            `[WARNING] ${keys === 1 ? '1 key' : `${keys} keys`} of database ${db} will not be imported: this cluster does not have that database.`,
        ),
      ].map((line) => paint('yellow', line));
    }
    case 'keys-written': {
      const target = formatAddress(event.target);
      return (event.names ?? []).map((name) => `Migrating ${name} to ${target}: OK`);
    }
    case 'keys-settled': {
      const { written, already } = event;
      const same = already === 0 ? '' : `, ${already} already existed`;
      return [paint('green', `[OK] ${written} keys imported${same}.`)];
    }
    default:
      return [];
  }
}
