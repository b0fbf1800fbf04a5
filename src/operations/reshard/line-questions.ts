/**
 * Asks line by line for the values that a reshard lacks, in the words and the order that scripts know from
 * redis-cli.
 */

import type { Asker } from '../../cli/questions/ask.ts';
import { mastersOf, nameOfNode, type Topology } from '../../cluster/model/topology.ts';
import { counted } from '../../core/counted.ts';
import { TribError } from '../../core/errors.ts';
import { quotedInput } from '../../core/secrets.ts';
import { SLOT_COUNT } from '../../protocol/slots/key-slot.ts';
import { type GivenMove, type Move, problemWithSlots, slotsQuestion } from './questions.ts';
import type { MasterIdOf } from './run.ts';

/** With the questions, a list of this length fits on 24 lines. */
const maxMasters = 15;

/** Lists the IDs to answer with. The masters with the fewest slots come first, since they are the likely targets. */
export function masterLines(topology: Topology): string[] {
  const masters = mastersOf(topology).toSorted((a, b) => a.slotCount - b.slotCount);
  const more = masters.length - maxMasters;
  return [
    'Masters (answer with an ID or with HOST:PORT):',
    ...masters
      .slice(0, maxMasters)
      .map((node) => `  ${node.id} ${nameOfNode(node)} ${counted(node.slotCount, 'slot')}`),
    ...(more > 0 ? [`  and ${more} more, which trib nodes lists`] : []),
  ];
}

/** Throws a TribError ("usage") for a missing or wrong answer. */
export async function askForMove(given: GivenMove, asker: Asker, idOf: MasterIdOf): Promise<Move> {
  const { sourceIds } = given;
  const slots = given.slots ?? (await askForSlots(asker));
  const target = given.targetId ?? (await askForTarget(asker, idOf));
  if (sourceIds !== undefined) return { slots, targetId: target, sourceIds };
  const targetId = await idOf(target, 'target');
  return { slots, targetId, sourceIds: await askForSources(targetId, asker, idOf) };
}

async function askForSlots(asker: Asker): Promise<number> {
  return asker.parsedLine(`${slotsQuestion(SLOT_COUNT)} `, '--slots', (line) => {
    if (problemWithSlots(line, SLOT_COUNT) === undefined) return Number(line);
    throw new TribError(
      'usage',
      `The number of slots must be from 1 to ${SLOT_COUNT}, not ${quotedInput(line)}.`,
    );
  });
}

export function askForTarget(asker: Asker, idOf: MasterIdOf): Promise<string> {
  return asker.parsedLine('What is the receiving node ID? ', '--to', idOf);
}

async function askForSources(targetId: string, asker: Asker, idOf: MasterIdOf): Promise<string[] | 'all'> {
  const words: string[] = [];
  const introduction = [
    'Please enter all the source node IDs.',
    "  Type 'all' to use all the nodes as source nodes for the hash slots.",
    "  Type 'done' once you entered all the source nodes IDs.",
    '',
  ].join('\n');
  for (let before = introduction; ; before = '') {
    const question = `${before}Source node #${words.length + 1}: `;
    const word = await asker.parsedLine(question, '--from', (line) =>
      ['done', 'all'].includes(line) ? line : idOf(line),
    );
    if (word === 'done') return words;
    if (word === 'all') return 'all';
    if (word === targetId) asker.tell('*** It is not possible to use the target node as source node.');
    else words.push(word);
  }
}
