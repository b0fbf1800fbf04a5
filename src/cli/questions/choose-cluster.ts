/** Asks on a terminal for the cluster: the local one, a profile, or an address. */

import { TribError } from '../../core/errors.ts';
import { asLines } from '../../core/render.ts';
import type { Text } from '../../core/text.ts';
import { formatAddress } from '../../protocol/text/addresses.ts';
import { writeError } from '../process/standard-streams.ts';
import { readProfiles } from '../profiles/file.ts';
import { findLocalProfile } from '../profiles/local.ts';
import type { Profile } from '../profiles/parse.ts';
import { profileWord } from '../profiles/word.ts';
import { askForOne, askForText, type Choice } from './prompts.ts';

const other: Choice = { name: 'Type an address', short: 'another', value: '' };

/** Returns the answer as an argument. `parse` throws a TribError for a typed text that names no cluster. */
export async function askForCluster(parse: (word: string) => Promise<unknown>): Promise<string> {
  const known = choicesOf(await knownClusters());
  const chosen = known.length === 0 ? other.value : await askForOne('Which cluster?', [...known, other]);
  if (chosen !== other.value) return chosen;
  const problemWith = async (text: string): Promise<string | undefined> => {
    if (text === '') return 'Enter an address, such as 127.0.0.1:7000.';
    try {
      await parse(text);
      return undefined;
    } catch (error) {
      if (error instanceof TribError) return error.message;
      throw error;
    }
  };
  return askForText('Address of a node of the cluster (host:port):', problemWith, withoutPassword);
}

/** Until the "@" is typed, only what is no port can be told to be a password. */
function withoutPassword(text: string, isFinal: boolean): string {
  if (isFinal) return text.replace(/(?<=:\/\/).*@/, '');
  const password = text.includes('@') ? /(?<=:\/\/).*(?=@)/ : /(?<=:\/\/[^:/[]*:)(?!\d*(?:[/,]|$)).*/;
  return text.replace(password, (found) => '*'.repeat(found.length));
}

/** A broken file gets a warning, because the operator can still type an address. */
async function knownClusters(): Promise<Profile[]> {
  const warn = (text: Text): void => writeError(asLines([text]));
  const sources = [async () => findLocalProfile() ?? [], () => readProfiles(warn)];
  const found = sources.map((read) =>
    read().catch((error: unknown) => {
      if (!(error instanceof TribError)) throw error;
      warn(error.text);
      return [];
    }),
  );
  return (await Promise.all(found)).flat();
}

function choicesOf(profiles: readonly Profile[]): Choice[] {
  const width = Math.max(...profiles.map(({ name }) => name.length)) + 1;
  return profiles.map(({ name, addresses }) => {
    const word = profileWord(name);
    const where = addresses.slice(0, 1).map(formatAddress);
    const about = name === 'local' ? ['the cluster of trib up'] : [];
    return { name: [word.padEnd(width), ...where, ...about].join('  '), short: word, value: word };
  });
}
