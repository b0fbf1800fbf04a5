/** `trib up`: starts a cluster on this machine. */

import { boolean, string } from '@oclif/core/flags';
import { passwordFlags } from '../../cli/access/connection.ts';
import { BareCommand } from '../../cli/base-command.ts';
import { milliseconds, outputFlags, wholeNumber } from '../../cli/flags/shared.ts';
import { marked, writeWarning } from '../../cli/views/marks.ts';
import { messageOf, TribError } from '../../core/errors.ts';
import { enforce, limits } from '../../core/limits.ts';
import { say } from '../../core/text.ts';
import { credentialsFor } from '../../local/password.ts';
import { adaptDirectives, passwordIn } from './adapt-directives.ts';
import { addressFlags, listeningOf, refuseProtected } from './address-flags.ts';
import { directiveFlags, readDirectives } from './directive-flags.ts';
import { engineOf } from './engine-flag.ts';
import { folderOf, startAndShow } from './foreground.ts';
import { clusterToContinue } from './restart.ts';
import { nodeTlsFlags, tlsOfNodes } from './tls-flags.ts';
import { withUsers } from './users.ts';

export class Up extends BareCommand {
  static override group = { name: 'local', position: 1 } as const;
  static override summary = 'Start a local cluster.';
  static override description =
    'Starts each node as a process, by default on 127.0.0.1, and creates a cluster from them. The cluster is ready when all nodes agree on all 16384 slots and serve clients, and every replica is connected to its master.\n\nWithout --detach the command keeps running, and stops the cluster when you end it. Nodes hold their data in memory, and nothing is left after that unless --keep is given. With a password, every node requires it; with --tls, nodes accept only TLS.\n\nIf a node of the cluster in --dir was killed, the command starts it again. It then returns if other nodes of the cluster were running.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --detach --port 0 --json',
    '<%= config.bin %> <%= command.id %> --masters 5 --replicas 2 --port 30001',
    '<%= config.bin %> <%= command.id %> --engine redis-server --dir ./cluster',
    '<%= config.bin %> <%= command.id %> --keep --dir ./cluster --detach',
    '<%= config.bin %> <%= command.id %> --tls --askpass',
    '<%= config.bin %> <%= command.id %> --sentinel',
    '<%= config.bin %> <%= command.id %> --compatibility redis-7.4 --set maxmemory=100mb',
  ];
  static override flags = {
    detach: boolean({ char: 'd', summary: 'Return when the cluster is ready; "trib down" stops it.' }),
    masters: wholeNumber({
      summary: 'Number of masters. Automatic failover needs at least three.',
      default: 3,
      min: 1,
      max: 16_384,
      helpValue: 'N',
    }),
    sentinel: boolean({
      summary: 'Start one master with replicas and Sentinels instead of a cluster.',
      exclusive: ['masters'],
    }),
    sentinels: wholeNumber({
      summary: 'Number of Sentinels; 3 by default. Their ports are 20000 above the others.',
      min: 1,
      max: 1000,
      helpValue: 'N',
      dependsOn: ['sentinel'],
    }),
    replicas: wholeNumber({
      summary: 'Number of replicas for each master.',
      default: 1,
      min: 0,
      max: 1000,
      helpValue: 'N',
    }),
    port: wholeNumber({
      summary: 'Port of the first node; the others follow. 0: use free ports.',
      default: 7000,
      min: 0,
      max: 65535,
      helpValue: 'PORT',
    }),
    engine: string({
      summary: 'Server to run: bundled, redis-server, valkey-server, or the path of one.',
      helpValue: 'SERVER',
      default: 'bundled',
    }),
    dir: string({
      summary: 'Folder for the files of the nodes; by default TRIB_DIR, or a folder in ~/.local/state/trib.',
      helpValue: 'DIR',
    }),
    keep: boolean({
      summary:
        'Keep the data in --dir as append only files. The next "trib up" with this --dir starts the same nodes again, with their directives.',
    }),
    'if-not-exists': boolean({
      summary: 'Succeed if the cluster runs already, and finish one that is half made.',
    }),
    'node-timeout': milliseconds({
      summary: 'cluster-node-timeout of the nodes, or down-after-milliseconds of the Sentinels.',
      default: 5000,
      min: 500,
      max: 2_147_483_647,
    }),
    ...directiveFlags,
    ...addressFlags,
    ...outputFlags,
    pass: {
      ...passwordFlags.pass,
      summary: 'Password that the nodes require; safer in REDISCLI_AUTH or VALKEYCLI_AUTH.',
    },
    user: {
      ...passwordFlags.user,
      summary: 'User that gets the password and all rights; the default user is turned off.',
    },
    askpass: passwordFlags.askpass,
    ...nodeTlsFlags,
  };

  override async run(): Promise<void> {
    const { flags, given } = await this.read(Up);
    if (flags.pass === '') {
      // An unset variable in a script must not start nodes without a password.
      throw new TribError('usage', '--pass is empty.', {
        hint: 'Omit it to start nodes without a password.',
      });
    }
    if (flags.keep && flags.dir === undefined && !process.env['TRIB_DIR'])
      throw new TribError('usage', '--keep needs --dir.');
    const sentinels = flags.sentinel ? (flags.sentinels ?? 3) : undefined;
    refuseTooManyProcesses(flags.masters, flags.replicas, sentinels);
    // Hide the password from the process list.
    if (flags.pass !== undefined || flags.set !== undefined) process.title = 'trib up';
    // These files configure the nodes, not the connections of this process.
    const { tls, cert, key, cacert, ...others } = flags;
    const server = engineOf(flags.engine);
    const directives = await readDirectives(flags);
    const session = await this.session({ ...others, pass: flags.pass ?? passwordIn(directives) });
    // The flags of an existing cluster need not be given again.
    const former =
      directives.length === 0
        ? undefined
        : clusterToContinue({ dir: folderOf(flags), ifNotExists: flags['if-not-exists'] });
    const login = session.connection.credentials;
    const credentials =
      former?.password === undefined ? login : credentialsFor(folderOf(flags), former.password, login);
    const { bind = former?.bind, announce = former?.announce } = listeningOf(flags);
    const adapted = adaptDirectives(directives, {
      engine: (former ?? server).engine,
      keep: flags.keep || former?.kept !== undefined,
      sentinel: flags.sentinel || former?.masterName !== undefined,
      tls: tls || former?.tls !== undefined,
      announce,
      ...credentials,
      insisted: given,
    });
    if (credentials === undefined) refuseProtected({ bind, announce }, adapted.directives);
    if (adapted.note !== undefined && !session.isQuiet)
      session.printError(marked('note', adapted.note, session));
    for (const text of adapted.warnings) writeWarning(text, session);
    await startAndShow(session, {
      ...(await withUsers(adapted.directives, credentials)),
      ...listeningOf(flags),
      masters: flags.masters,
      replicas: flags.replicas,
      sentinels,
      firstPort: flags.port,
      firstPlainPort: flags['plain-port'],
      ...server,
      ifNotExists: flags['if-not-exists'],
      dir: flags.dir,
      nodeTimeoutMs: adapted.nodeTimeoutMs ?? flags['node-timeout'],
      keep: flags.keep,
      detach: flags.detach,
      tls: tlsOfNodes({ ...others, tls, cert, key, cacert }),
      insisted: adapted.nodeTimeoutMs === undefined ? given : given.add('node-timeout'),
    });
  }
}

/** Throws a TribError ("usage"). With Sentinels there is one master. */
function refuseTooManyProcesses(masters: number, replicas: number, sentinels: number | undefined): void {
  const count = sentinels === undefined ? masters * (1 + replicas) : 1 + replicas + sentinels;
  try {
    enforce(limits.processes, count);
  } catch (error) {
    throw new TribError('usage', `Cannot start ${count} processes: ${messageOf(error)}.`, {
      hint: say`Lower ${sentinels === undefined ? '--masters' : '--sentinels'} or --replicas.`,
    });
  }
}
