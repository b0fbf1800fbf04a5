/** Lists the function libraries of a server. Only reads. */
import { ifExpected, type Reply } from '../client/command.ts';
import type { NodeClient } from '../client/node-client.ts';
import { TribError } from '../core/errors.ts';
import { fieldsOf } from '../protocol/text/fields.ts';
import { isUnknownCommand } from '../protocol/text/server-replies.ts';

const list = ['FUNCTION', 'LIST', 'WITHCODE'] as const;

/** The code of each library by name; empty if the server does not support functions. Throws a TribError. */
export async function librariesOf(client: NodeClient): Promise<ReadonlyMap<string, string>> {
  return librariesIn(await client.callUnless(list, isUnknownCommand));
}

/** Like `librariesOf`, but undefined if the user may not list them. */
export function visibleLibrariesOf(client: NodeClient): Promise<ReadonlyMap<string, string> | undefined> {
  const isDenied = (error: unknown): boolean => error instanceof TribError && error.code === 'auth';
  return librariesOf(client).catch(ifExpected(isDenied, undefined));
}

/** Parses the reply to FUNCTION LIST WITHCODE. */
export function librariesIn(reply: Reply | undefined): ReadonlyMap<string, string> {
  const libraries = Array.isArray(reply) ? reply.map((library) => fieldsOf(library, 'latin1')) : [];
  return new Map(
    libraries.map((fields) => [fields.get('library_name') ?? '', fields.get('library_code') ?? '']),
  );
}
