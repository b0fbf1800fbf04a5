/** `trib status`: shows the state of a cluster that `trib up` started. */

import { resolve } from 'node:path';
import { string } from '@oclif/core/flags';
import { readerOf } from '../../cli/access/advised-access.ts';
import { passwordFlags } from '../../cli/access/connection.ts';
import { BareCommand } from '../../cli/base-command.ts';
import { outputFlags } from '../../cli/flags/shared.ts';
import { settingsOfLocal } from '../../cli/profiles/local.ts';
import { writeResult } from '../../cli/views/result.ts';
import type { Finding } from '../../cluster/findings/finding.ts';
import { exitCodes } from '../../core/errors.ts';
import { adaptedFor } from '../../events/shown-events.ts';
import { defaultDir } from '../../local/state.ts';
import { status } from '../../local/status.ts';
import type { GroupFinding } from '../../sentinel/finding.ts';
import { statusData, statusText } from '../up/lines.ts';

export class Status extends BareCommand {
  static override group = { name: 'local', position: 3 } as const;
  static override summary = 'Show the processes, nodes and problems of a local cluster.';
  static override description =
    'Exits 0 if all processes run and the cluster has no errors, otherwise 1. The TLS certificates are found automatically; a password must be given again.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --dir ./cluster --json',
  ];
  static override flags = {
    dir: string({ summary: 'Folder that was given to "trib up"; by default TRIB_DIR.', helpValue: 'DIR' }),
    ...outputFlags,
    ...passwordFlags,
  };

  override async run(): Promise<void> {
    const { flags } = await this.read(Status);
    const session = await this.session(flags);
    const dir = flags.dir === undefined ? defaultDir() : resolve(flags.dir);
    const checked = await status(dir, session.connection.credentials);
    const settings = { ...session.sides.cluster.settings, ...settingsOfLocal(dir, checked.cluster) };
    const reader = readerOf({ cluster: { ...session.sides.cluster, settings } });
    const adapted = <T extends Finding | GroupFinding>(all: readonly T[]) =>
      all.map((one) => adaptedFor(reader, one));
    const { findings, checkedGroup: ofGroup } = checked;
    const checkedGroup = ofGroup && { ...ofGroup, findings: adapted(ofGroup.findings) };
    const found = { ...checked, findings: adapted(findings), ...(checkedGroup && { checkedGroup }) };
    if (session.mode === 'human') session.print(await statusText(dir, found, session));
    else writeResult(session, 'status', statusData(dir, found));
    process.exitCode = found.ok ? exitCodes.ok : exitCodes.failed;
  }
}
