/** Fills servers with every kind of data that their release has. */
import { RawConnection } from '../../helpers/clients/raw-connection.ts';
import { allTypeCommands } from '../../helpers/data/all-types.ts';
import { LATER, run } from '../../helpers/data/expiring-hashes.ts';

const seed = 20_261_227;
/** One of each type and encoding. */
const allTypes = 20;

async function hasCommand(connection: RawConnection, name: string): Promise<boolean> {
  const [info] = (await connection.call('COMMAND', 'INFO', name)) as unknown[];
  return info !== null;
}

/** Writes keys of all types, some with an expiry, whose names begin with `prefix`. */
export async function loadEveryType(port: number, prefix: string): Promise<void> {
  using connection = await RawConnection.open(port);
  await run(connection, [
    ...allTypeCommands(allTypes, Date.now() + 3_600_000, seed, prefix),
    ['HSET', `${prefix}fields`, 'expires', 1, 'stays', 2],
  ]);
  const ofNewerReleases = [
    ['HPEXPIREAT', `${prefix}fields`, LATER, 'FIELDS', 1, 'expires'],
    ['VADD', `${prefix}vectors`, 'VALUES', 2, 1, 0.5, 'a'],
    ['ARSET', `${prefix}array`, 90, 'value'],
  ] as const;
  for (const command of ofNewerReleases)
    if (await hasCommand(connection, command[0])) await connection.text(...command);
}

/** Loads a library of functions, if the server supports them. */
export async function loadLibrary(port: number): Promise<void> {
  using connection = await RawConnection.open(port);
  const code = "#!lua name=shop\nredis.register_function('one', function() return 1 end)";
  if (await hasCommand(connection, 'FUNCTION')) await connection.text('FUNCTION', 'LOAD', code);
}
