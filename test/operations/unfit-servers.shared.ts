/** What the tests of cloned-nodes.servers.test.ts and unfit-servers.servers.test.ts share. */
import { RawConnection } from '../helpers/clients/raw-connection.ts';

export async function textAt(address: string, ...words: string[]): Promise<string> {
  using connection = await RawConnection.open(Number(address.split(':')[1]));
  return await connection.text(...words);
}
