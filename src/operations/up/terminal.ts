/** Output of `trib up` and `trib status` on a terminal. */

import type { Session } from '../../cli/session.ts';
import { groupCheckLines, groupColumns } from '../../cli/views/terminal/group.ts';
import { checkLines } from '../../cli/views/terminal/health.ts';
import { nodeLines } from '../../cli/views/terminal/nodes.ts';
import { duration, notice } from '../../cli/views/terminal/text.ts';
import { commandLine } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import type { Status } from '../../local/status.ts';
import { accessWords, endedText, entryOf, pidAt, plainAddressesOf, type UpSummary } from './summary.ts';

export function upLines(
  { dir, cluster, topology, group, tookMs, down }: UpSummary,
  session: Session,
): string[] {
  const access = accessWords(dir, cluster);
  const pidOf = (address: string): string => pidAt(address, cluster.nodes);
  const { address, cliWords } = entryOf(cluster);
  const hints = [
    group === undefined
      ? ['connect', commandLine`redis-cli -c ${cliWords} ${access}`]
      : [
          'ask',
          commandLine`redis-cli ${cliWords} ${access} sentinel get-master-addr-by-name ${cluster.masterName ?? ''}`,
        ],
    ...plainAddressesOf(cluster)
      .slice(0, 1)
      .map((plain) => ['no TLS', plain]),
    ['check', commandLine`trib check ${address} ${access}`],
    ['stop', down],
  ];
  const what = group === undefined ? 'The cluster' : 'The master with its Sentinels';
  return [
    ...(group === undefined ? nodeLines(topology, session, pidOf) : groupColumns(group, session, pidOf)),
    '',
    ...notice('done', `${what} is ready after ${duration(tookMs)}, in ${dir}`, session),
    '',
    ...hints.map(([name = '', command = '']) => `  ${name.padEnd(9)}${session.paint('cyan', command)}`),
  ];
}

export function statusLines(dir: string, status: Status, session: Session): string[] {
  const { cluster, topology, findings, checkedGroup, ended, ok } = status;
  const pidOf = (address: string): string => pidAt(address, cluster.nodes);
  return [
    ...(topology === undefined
      ? []
      : [
          ...checkLines({ topology, findings, reports: [], moves: [] }, session),
          '',
          ...nodeLines(topology, session, pidOf),
          '',
        ]),
    ...(checkedGroup === undefined
      ? []
      : [
          ...groupCheckLines(checkedGroup.group, checkedGroup.findings, session),
          '',
          ...groupColumns(checkedGroup.group, session, pidOf),
          '',
        ]),
    ...ended.flatMap((node) => notice('error', endedText(node), session)),
    ...(ok ? notice('done', `${counted(cluster.nodes.length, 'node')} running, in ${dir}`, session) : []),
  ];
}
