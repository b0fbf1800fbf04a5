import { describe, expect, it } from 'vitest';
import { run, tribScript } from '../helpers/programs/run.ts';

describe('output through a pipe', () => {
  it('has no colours and no spinner', async () => {
    const shown = await run(process.execPath, [tribScript, 'check', '127.0.0.1:1'], {
      env: { FORCE_COLOR: '' },
    });
    expect(shown.stdout + shown.stderr).not.toContain('\u001b');
  });
});
