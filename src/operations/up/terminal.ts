/** Output of `trib up` and `trib status` on a terminal. */

import type { Session } from '../../cli/session.ts';
import { groupCheckLines, groupColumns } from '../../cli/views/terminal/group.ts';
import { checkLines } from '../../cli/views/terminal/health.ts';
import { nodeLines } from '../../cli/views/terminal/nodes.ts';
import { counted, duration, notice } from '../../cli/views/terminal/text.ts';
import type { ClusterNode, Topology } from '../../cluster/topology.ts';
import type { LocalNode } from '../../local/state.ts';
import type { Status } from '../../local/status.ts';
import { pidIn, sentinelsIn, type UpSummary } from './lines.ts';

/** `access`: flags that redis-cli and trib need to connect, with a leading space. */
export function upLines(
  { dir, cluster, topology, group, tookMs, down }: UpSummary,
  access: string,
  session: Session,
): string[] {
  const port = (group === undefined ? cluster.nodes : sentinelsIn(cluster))[0]?.port ?? '';
  const hints = [
    group === undefined
      ? ['connect', `redis-cli -c -p ${port}${access}`]
      : ['ask', `redis-cli -p ${port}${access} sentinel get-master-addr-by-name ${cluster.masterName}`],
    ['check', `trib check 127.0.0.1:${port}${access}`],
    ['stop', down],
  ];
  const what = group === undefined ? 'The cluster' : 'The master with its Sentinels';
  return [
    ...(group === undefined
      ? nodesWithPids(topology, cluster.nodes, session)
      : groupColumns(group, session, pidIn(cluster.nodes))),
    '',
    ...notice('done', `${what} is ready after ${duration(tookMs)}, in ${dir}`, session),
    '',
    ...hints.map(([name = '', command = '']) => `  ${name.padEnd(9)}${session.paint('cyan', command)}`),
  ];
}

export function statusLines(dir: string, status: Status, session: Session): string[] {
  const { cluster, topology, findings, checkedGroup, ended, ok } = status;
  return [
    ...(topology === undefined
      ? []
      : [
          ...checkLines({ topology, findings, reports: [], moves: [] }, session),
          '',
          ...nodesWithPids(topology, cluster.nodes, session),
          '',
        ]),
    ...(checkedGroup === undefined
      ? []
      : [
          ...groupCheckLines(checkedGroup.group, checkedGroup.findings, session),
          '',
          ...groupColumns(checkedGroup.group, session, pidIn(cluster.nodes)),
          '',
        ]),
    ...ended.flatMap(({ port, pid }) =>
      notice('error', `The node on port ${port} (process ${pid}) is not running.`, session),
    ),
    ...(ok ? notice('done', `${counted(cluster.nodes.length, 'node')} running, in ${dir}`, session) : []),
  ];
}

function nodesWithPids(topology: Topology, nodes: readonly LocalNode[], session: Session): string[] {
  const cellOf = ({ address }: ClusterNode): string => pidIn(nodes)(`:${address.port}`);
  return nodeLines(topology, session, [{ head: 'pid', align: 'right', cellOf }]);
}
