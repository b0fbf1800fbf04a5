import { expect, it } from 'vitest';
import { whyNotTogether } from '../../../src/protocol/text/bus-versions.ts';
import { type ServerVersion, versionFrom } from '../../../src/protocol/text/server-replies.ts';

const redis = (version: string): ServerVersion => versionFrom({ version, brand: 'redis' });
const valkey = (version: string): ServerVersion => versionFrom({ version, brand: 'valkey' });

it.each([
  [redis('8.0.6'), valkey('8.1.1'), false],
  [valkey('9.1.2'), redis('8.0.6'), false],
  [redis('7.0.15'), valkey('9.1.2'), true],
  [redis('6.0.16'), redis('8.0.6'), true],
  [valkey('8.1.1'), valkey('9.1.2'), true],
])('%j and %j work in one cluster: %s', (one, other, works) => {
  expect(whyNotTogether(one, other) === undefined).toBe(works);
});
