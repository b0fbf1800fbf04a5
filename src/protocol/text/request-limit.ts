/** Finds the size of the largest value that a server accepts in one command, or sends in a reply. Source: Redis networking.c. */

export const requestLimitSettings = ['proto-max-bulk-len', 'client-query-buffer-limit'] as const;

/** The limits of a server, lowest first; Infinity if unknown. */
export function requestLimits(settings: ReadonlyMap<string, string> | undefined) {
  return requestLimitSettings
    .map((setting) => ({ setting, bytes: Number(settings?.get(setting)) || Number.POSITIVE_INFINITY }))
    .sort((a, b) => (a.bytes === b.bytes ? 0 : a.bytes - b.bytes));
}

export function maxPayloadBytes(settings: ReadonlyMap<string, string> | undefined): number {
  return Math.min(...requestLimits(settings).map(({ bytes }) => bytes));
}

/** The reply to an argument above proto-max-bulk-len. Above the query buffer, a server only closes the connection. */
export function isBulkTooLong(text: string): boolean {
  return /invalid bulk length/.test(text);
}

export const replyLimitSetting = 'client-output-buffer-limit';
/** A server counts the allocated size of its buffers, which can be a quarter above that of the replies. */
const usableShare = 0.7;

/** How many bytes of replies may wait for a normal client before the server closes its connection. Infinity if unknown. */
export function maxReplyBytes(settings: ReadonlyMap<string, string> | undefined): number {
  const limits = /\bnormal (\d+) (\d+)/.exec(settings?.get(replyLimitSetting) ?? '')?.slice(1) ?? [];
  return usableShare * Math.min(...limits.map((bytes) => Number(bytes) || Number.POSITIVE_INFINITY));
}
