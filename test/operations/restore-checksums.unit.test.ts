import { expect, it } from 'vitest';
import { KeyChecksums } from '../../src/backup/key-checksums.ts';

it('tells keys apart by database, by leading zeros, and by the end of a long name', () => {
  const long = 'x'.repeat(300);
  const names = [0, 1].flatMap((db) =>
    ['', '\0', '\0\0', 'a', `${long}a`, `${long}b`].map((key) => ({ db, key })),
  );
  for (const name of names) {
    const checksums = new KeyChecksums();
    checksums.add(name);
    expect(names.filter((other) => checksums.has(other))).toEqual([name]);
  }
});
