/** Shows notes, replies, files and differences on a terminal. */

import { byteCount } from '../../../core/byte-count.ts';
import { escapeControls } from '../../../core/escape.ts';
import type { TribEvent } from '../../../execute/events.ts';
import { formatAddress } from '../../../protocol/text/addresses.ts';
import type { Session } from '../../session.ts';
import { counted, paragraph } from './text.ts';

export function reportLines(event: TribEvent, session: Session): string[] {
  const { paint, signs } = session;
  const done = (text: string): string[] => paragraph(text, session, { sign: paint('green', signs.done) });
  const warning = (text: string): string[] =>
    paragraph(text, session, { sign: paint('yellow', signs.warning) });
  const note = (text: string): string[] => paragraph(text, session, { sign: paint('cyan', signs.note) });
  switch (event.type) {
    case 'plan-saved':
      return note(`Saved the plan to ${event.file}. To run it: \`trib apply ${event.file}\``);
    case 'note':
      return event.severity === 'warning' ? warning(event.message) : note(event.message);
    case 'replied':
      return replyLines(event, session);
    case 'compared':
      return comparedLines(event, session);
    case 'keys-differ': {
      const [served, other] = event.nodes.map(formatAddress);
      return [
        ...warning(
          `Slot ${event.slot}: ${counted(event.keys.length, 'key')} ${event.keys.length === 1 ? 'has' : 'have'} different values on ${served} and ${other}. Nothing was overwritten:`,
        ),
        ...event.keys.map((key) => `    ${key}`),
      ];
    }
    case 'backup-made': {
      const { manifest, dir } = event;
      const keys = manifest.files.reduce((sum, file) => sum + file.keys, 0);
      const bytes = manifest.files.reduce((sum, file) => sum + file.bytes, 0);
      return [
        ...(manifest.missingSlots === ''
          ? []
          : warning(`The keys of these slots are missing: ${manifest.missingSlots}`)),
        ...done(
          `Saved ${counted(keys, 'key')} of ${counted(manifest.files.length, 'master')} to ${dir} (${byteCount(bytes)})`,
        ),
        ...note(`To restore them: \`trib restore ${dir} HOST:PORT\``),
      ];
    }
    case 'source-counted':
      return event.others.flatMap(({ db, keys }) =>
        warning(
          `${counted(keys, 'key')} of database ${db} will not be imported: the cluster does not have that database.`,
        ),
      );
    default:
      return [];
  }
}

const differenceSigns = {
  missing: ['+', 'green'],
  extra: ['-', 'red'],
  unreachable: ['~', 'yellow'],
  role: ['~', 'yellow'],
  master: ['~', 'yellow'],
  slots: ['~', 'yellow'],
} as const;

function comparedLines({ differences, notes }: TribEvent & { type: 'compared' }, session: Session): string[] {
  const { paint, signs } = session;
  const more = notes.flatMap((text) => paragraph(text, session, { sign: paint('cyan', signs.note) }));
  if (differences.length === 0)
    return [`${paint('green', signs.done)} The cluster matches the topology file`, ...more];
  return [
    paint('bold', 'The cluster differs from the topology file'),
    '',
    ...differences.flatMap(({ kind, message }) => {
      const [sign, colour] = differenceSigns[kind];
      return paragraph(message, session, { indent: 2, sign: paint(colour, sign) });
    }),
    ...(more.length === 0 ? [] : ['', ...more]),
    '',
  ];
}

/** Shows a single line next to the address, and several lines below it. */
function replyLines({ node, ok, reply }: TribEvent & { type: 'replied' }, { paint }: Session): string[] {
  const lines = replyText(reply).split('\n');
  const painted = lines.map((line) => (ok ? line : paint('red', line)));
  const name = paint('bold', formatAddress(node));
  return lines.length === 1 ? [`${name}  ${painted[0]}`] : [name, ...painted.map((line) => `  ${line}`)];
}

function replyText(reply: unknown): string {
  if (Array.isArray(reply)) return reply.map(replyText).join('\n');
  return reply === null ? '(nil)' : escapeControls(String(reply).replaceAll('\r\n', '\n')).replace(/\n$/, '');
}
