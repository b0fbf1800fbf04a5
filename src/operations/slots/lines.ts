/** Output of `trib slots`. */

import { clusterData } from '../../cli/views/data.ts';
import { withShortNames } from '../../cli/views/shown-names.ts';
import { slotMapLines } from '../../cli/views/slot-map.ts';
import { mastersOf, slotOwners, type Topology } from '../../cluster/model/topology.ts';
import { formatRanges, rangesOf } from '../../protocol/slots/slot-set.ts';
import { lines, migrationLines, type Report, warnOfSilentMasters } from '../check/report.ts';

export const report: Report = {
  text(topology, session) {
    warnOfSilentMasters(topology, session);
    const texts = [...slotMapLines(topology, session.paint), ...migrationLines(topology)];
    return lines(texts.map((text) => withShortNames(text, session.names)));
  },
  data: slotsData,
};

function slotsData(topology: Topology): unknown {
  const { migrations } = clusterData(topology);
  const owners = slotOwners(topology);
  const uncovered = owners.flatMap((owner, slot) => (owner === undefined ? [slot] : []));
  const open = topology.nodes.flatMap(({ id, migrating, importing }) => [
    ...migrating.map(({ slot, nodeId }) => ({ slot, state: 'migrating', on: id, other: nodeId })),
    ...importing.map(({ slot, nodeId }) => ({ slot, state: 'importing', on: id, other: nodeId })),
  ]);
  return {
    masters: mastersOf(topology).map(({ id, address, slots, slotCount }) => ({
      id,
      host: address.host,
      port: address.port,
      slots: formatRanges(slots, ','),
      slotCount,
    })),
    uncovered: formatRanges(rangesOf(uncovered), ','),
    open,
    ...(migrations === undefined ? {} : { migrations }),
  };
}
