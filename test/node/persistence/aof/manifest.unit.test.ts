import { describe, expect, it } from 'vitest';
import {
  emptyManifest,
  formatManifest,
  liveFiles,
  type Manifest,
  ManifestError,
  parseManifest,
  withNewBase,
  withNewIncrement,
  withOldStyleBase,
  withoutHistory,
  withoutRewritten,
} from '../../../../src/node/persistence/aof/manifest.ts';
import { fc, forAll } from '../../../helpers/data/for-all.ts';

const good = `file appendonly.aof.2.base.rdb seq 2 type b
file appendonly.aof.1.incr.aof seq 1 type h
file appendonly.aof.4.incr.aof seq 4 type i
file appendonly.aof.5.incr.aof seq 5 type i
`;

describe('an AOF manifest', () => {
  it('is parsed and formatted', () => {
    const manifest = parseManifest(good);
    expect(manifest.base?.name).toBe('appendonly.aof.2.base.rdb');
    expect(manifest.history.map(({ sequence }) => sequence)).toEqual([1]);
    expect(liveFiles(manifest).map(({ sequence }) => sequence)).toEqual([2, 4, 5]);
    expect([manifest.baseSequence, manifest.incrementSequence]).toEqual([2, 5]);
    expect(formatManifest(manifest)).toBe(good);
  });

  it('may contain comments, any order and case, and fields of later versions', () => {
    const text = '# a comment\n  SEQ 1 new word FILE "a b.aof" type incr \r\n';
    expect(parseManifest(text).increments).toEqual([{ name: 'a b.aof', sequence: 1, type: 'i' }]);
    expect(formatManifest(parseManifest(text))).toBe('file "a b.aof" seq 1 type i\n');
  });

  it.each([
    ['', 'Found an empty AOF manifest', undefined],
    ['file a seq 1 type i', 'The AOF manifest file contains too long line', undefined],
    [`file ${'a'.repeat(1030)} seq 1 type i\n`, 'The AOF manifest file contains too long line', undefined],
    ['file a\0 seq 1 type i\n', 'The AOF manifest file contains too long line', undefined],
    ['\nfile a seq 1 type i\n', 'Invalid AOF manifest file format', undefined],
    ['file a seq 1\n', 'Invalid AOF manifest file format', 1],
    ['file a seq 1 type i odd\n', 'Invalid AOF manifest file format', 1],
    ['file "a seq 1 type i\n', 'Invalid AOF manifest file format', 1],
    ['file a seq x type i\n', 'Invalid AOF manifest file format', 1],
    ['file a seq 1 kind i\n', 'Invalid AOF manifest file format', 1],
    ['file a seq 99999999999999999999 type i\n', 'Invalid AOF manifest file format', 1],
    ['file a/b seq 1 type i\n', "File can't be a path, just a filename", 1],
    ['file a seq 1 type x\n', 'Unknown AOF file type', 1],
    ['#\nfile a seq 1 type b\nfile b seq 2 type b\n', 'Found duplicate base file information', 3],
    ['file a seq 2 type i\nfile b seq 2 type i\n', 'Found a non-monotonic sequence number', 2],
  ])('is rejected with the message of Redis: %j', (text, message, line) => {
    try {
      parseManifest(text);
      expect.unreachable();
    } catch (error) {
      if (!(error instanceof ManifestError)) throw error;
      expect(error.message).toBe(message);
      expect(error.line?.number).toBe(line);
      expect(error.report.at(-1)).toBe(message);
    }
  });

  it('survives formatting and parsing with any file name', async () => {
    const name = fc
      .uint8Array({ minLength: 1, maxLength: 60 })
      .map((bytes) => String.fromCharCode(...bytes).replace(/[/\\\0]/g, '_'));
    const steps = fc.array(fc.constantFrom('base', 'increment', 'rewritten', 'forget'), { maxLength: 20 });
    await forAll([name, steps], { examples: [["it's.aof", ['base']]] }, (appendfilename, changes) => {
      let manifest: Manifest = emptyManifest;
      for (const change of changes) {
        if (change === 'base') manifest = withNewBase(manifest, appendfilename, 'rdb');
        else if (change === 'increment') manifest = withNewIncrement(manifest, appendfilename);
        else if (change === 'rewritten') manifest = withoutRewritten(manifest, true);
        else manifest = withoutHistory(manifest);
      }
      const text = formatManifest(manifest);
      if (text === '') return;
      const { base, history, increments } = parseManifest(text);
      expect({ base, history, increments }).toEqual({
        base: manifest.base,
        history: manifest.history,
        increments: manifest.increments,
      });
    });
  });

  it('made of random text causes no other error than ManifestError', async () => {
    await forAll([fc.string({ unit: fc.constantFrom(...'file seq type bih12"\\\n#x ') })], (text) => {
      try {
        parseManifest(text);
      } catch (error) {
        expect(error).toBeInstanceOf(ManifestError);
      }
    });
  });
});

describe('changes of an AOF manifest', () => {
  it('a rewrite keeps the new base and the open increment, and marks the rest as history', () => {
    const opened = withNewIncrement(parseManifest(good), 'a');
    const done = withoutRewritten(withNewBase(opened, 'a', 'aof'), true);
    expect(formatManifest(done)).toBe(
      'file a.3.base.aof seq 3 type b\n' +
        'file appendonly.aof.4.incr.aof seq 4 type h\n' +
        'file appendonly.aof.5.incr.aof seq 5 type h\n' +
        'file appendonly.aof.2.base.rdb seq 2 type h\n' +
        'file appendonly.aof.1.incr.aof seq 1 type h\n' +
        'file a.6.incr.aof seq 6 type i\n',
    );
    expect(formatManifest(withoutHistory(done))).toBe(
      'file a.3.base.aof seq 3 type b\nfile a.6.incr.aof seq 6 type i\n',
    );
  });

  it('a rewrite without an open increment marks all increments as history', () => {
    const done = withoutRewritten(withNewBase(parseManifest(good), 'a', 'rdb'), false);
    expect(done.increments).toEqual([]);
    expect(done.incrementSequence).toBe(5);
  });

  it('the single file of an older Redis becomes the base', () => {
    const { base, baseSequence } = withOldStyleBase(emptyManifest, 'appendonly.aof');
    expect([base, baseSequence]).toEqual([{ name: 'appendonly.aof', sequence: 1, type: 'b' }, 1]);
    expect(withNewBase(withOldStyleBase(emptyManifest, 'x'), 'x', 'rdb').base?.name).toBe('x.2.base.rdb');
  });
});
