/** Finds a master by its name among the Sentinels, and a replica by its address. */

import { TribError } from '../core/errors.ts';
import { foreign, quotedInput } from '../core/secrets.ts';
import { joinText, say } from '../core/text.ts';
import { mention, parseAddress, sameAddress } from '../protocol/text/addresses.ts';
import { type Group, nameOf, namesOf, type Server, type WatchedMaster } from './group.ts';

/** `flag`: the flag that names the master. Throws a TribError ("usage") unless one master is meant. */
export function findMasterNamed(
  { masters, seed }: Group,
  name: string | undefined,
  flag: string | null = '--master',
): WatchedMaster {
  const names = masters.map((master) => master.name).join(', ');
  const [first, ...others] = name === undefined ? masters : masters.filter((one) => one.name === name);
  if (first !== undefined && others.length === 0) return first;
  if (masters.length === 0)
    throw new TribError('failed', say`Sentinel ${mention(nameOf({ address: seed }))} watches no master.`);
  if (name === undefined)
    throw new TribError('usage', `The Sentinels watch ${masters.length} masters: ${names}.`, {
      hint:
        flag === null
          ? say`Use the address of one instead: ${joinText(
              masters.map(({ master }) => mention(master)),
              ', ',
            )}.`
          : `Choose one with ${flag} NAME.`,
    });
  throw new TribError('usage', `The Sentinels watch no master named ${quotedInput(name)}.`, {
    hint: `They watch ${names}.`,
  });
}

/** Throws a TribError ("usage") if the master has no such replica. */
export function findReplica({ name, master, replicas }: WatchedMaster, word: string): Server {
  const address = parseAddress(word);
  const withPort = replicas.filter((replica) => String(replica.address.port) === word.trim());
  const found =
    withPort.length === 1 ? withPort[0] : replicas.find((replica) => sameAddress(replica.address, address));
  if (found !== undefined) return found;
  const text = nameOf({ address });
  throw new TribError(
    'usage',
    sameAddress(master.address, address)
      ? say`${mention(text)} is the master of ${name}; name the replica to promote.`
      : say`${foreign(text)} is not a replica of ${name}.`,
    { hint: replicas.length === 0 ? 'It has no replicas.' : say`Its replicas: ${namesOf(replicas)}.` },
  );
}
