/** Gives each test file a folder of its own for trib's journals: ports are used again, and another test's plan must not be found. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';

const dir = mkdtempSync(join(tmpdir(), 'trib-state-'));
process.env['XDG_STATE_HOME'] = dir;
// Nor must the profiles or the default cluster of the developer.
process.env['XDG_CONFIG_HOME'] = join(dir, 'config');
delete process.env['TRIB_CLUSTER'];
delete process.env['TRIB_DIR'];
afterAll(() => rmSync(dir, { recursive: true, force: true }));
