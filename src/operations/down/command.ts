/** `trib down`: stops a cluster that `trib up` started. */

import { resolve } from 'node:path';
import { boolean, string } from '@oclif/core/flags';
import { BareCommand } from '../../cli/base-command.ts';
import { outputFlags } from '../../cli/flags/shared.ts';
import { writeResult } from '../../cli/views/result.ts';
import { TribError } from '../../core/errors.ts';
import { foreign } from '../../core/secrets.ts';
import { down } from '../../local/down.ts';
import { defaultDir } from '../../local/state.ts';
import { downText } from '../up/lines.ts';

export class Down extends BareCommand {
  static override group = { name: 'local', position: 2 } as const;
  static override summary = 'Stop a local cluster and delete its files.';
  static override description =
    'Data of a cluster that was started with "trib up --keep" is kept; --purge deletes it.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --dir ./cluster',
  ];
  static override flags = {
    dir: string({ summary: 'Folder that was given to "trib up"; by default TRIB_DIR.', helpValue: 'DIR' }),
    purge: boolean({ summary: 'Also delete the data of a cluster that was started with --keep.' }),
    'if-exists': boolean({ summary: 'Succeed if the folder has no cluster.' }),
    ...outputFlags,
  };

  override async run(): Promise<void> {
    const { flags } = await this.read(Down);
    const session = await this.session(flags);
    const dir = flags.dir === undefined ? defaultDir() : resolve(flags.dir);
    const ended = await down(dir, flags.purge);
    if (ended === undefined && !flags['if-exists']) {
      throw new TribError('failed', `No cluster was started from ${foreign(dir)}.`, {
        hint: 'Give the folder of trib up with --dir DIR.',
      });
    }
    if (session.mode !== 'human') {
      const result = ended ?? { stopped: 0, nodes: 0, kept: false, unchanged: true };
      const document = {
        ok: true,
        changed: ended !== undefined && (ended.stopped > 0 || !ended.kept),
        dir,
        ...result,
      };
      // Scripts read this document as one line.
      if (session.mode === 'json') session.print(JSON.stringify(document));
      else writeResult(session, 'down', document);
      return;
    }
    session.print(downText(dir, ended));
  }
}
