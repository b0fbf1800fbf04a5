import type { RawReply } from '../../../helpers/clients/raw-connection.ts';

export const messageOf = (reply: RawReply): string =>
  reply instanceof Error ? reply.message : String(reply);
