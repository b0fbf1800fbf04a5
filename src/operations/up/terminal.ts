/** Output of `trib up` and `trib status` on a terminal. */

import type { Session } from '../../cli/session.ts';
import { groupCheckLines, groupColumns } from '../../cli/views/terminal/group.ts';
import { checkLines } from '../../cli/views/terminal/health.ts';
import { nodeLines } from '../../cli/views/terminal/nodes.ts';
import { duration, notice } from '../../cli/views/terminal/text.ts';
import { advice } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { plainText } from '../../core/render.ts';
import type { Text } from '../../core/text.ts';
import type { Status } from '../../local/status.ts';
import { accessWords, endedText, entryOf, pidAt, plainAddressesOf, type UpSummary } from './summary.ts';

export function upLines(
  { dir, cluster, topology, group, tookMs, down }: UpSummary,
  session: Session,
): string[] {
  const access = accessWords(dir, cluster);
  const pidOf = (address: string): string => pidAt(address, cluster.nodes);
  const { address, cliWords } = entryOf(cluster);
  const hints: [name: string, what: Text][] = [
    group === undefined
      ? ['connect', advice`redis-cli -c ${cliWords} ${access}`]
      : [
          'ask',
          advice`redis-cli ${cliWords} ${access} sentinel get-master-addr-by-name ${cluster.masterName ?? ''}`,
        ],
    ...plainAddressesOf(cluster)
      .slice(0, 1)
      .map((plain): [string, string] => ['no TLS', plain]),
    ['check', advice`trib check ${address} ${access}`],
    ['stop', down],
  ];
  const what = group === undefined ? 'The cluster' : 'The master with its Sentinels';
  return [
    ...(group === undefined ? nodeLines(topology, session, pidOf) : groupColumns(group, session, pidOf)),
    '',
    ...notice('done', `${what} is ready after ${duration(tookMs)}, in ${dir}`, session),
    '',
    ...hints.map(([name, what]) => `  ${name.padEnd(9)}${session.paint('cyan', plainText(what))}`),
  ];
}

export function statusLines(dir: string, status: Status, session: Session): Text[] {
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
