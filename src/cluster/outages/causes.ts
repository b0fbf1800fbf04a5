/**
 * Turns the decisions of recovery.ts into findings: one for each cause of an outage, with its remedies. They come in the
 * order in which to act: first secure copies that a returning node would overwrite, then bring nodes back. Pure.
 */

import { advice, asAlternative, plusFlags, type Remedy } from '../../core/advice.ts';
import { counted } from '../../core/counted.ts';
import { asClause } from '../../core/sentence.ts';
import { type AdvisedCommand, joinText, say, type Text } from '../../core/text.ts';
import { listRanges } from '../../protocol/slots/slot-set.ts';
import { mention } from '../../protocol/text/addresses.ts';
import { mayHaveMoved } from '../addresses/separation.ts';
import type { Finding, FindingKind } from '../findings/finding.ts';
import {
  describeAbsence,
  describeState,
  describeStateOfSeveral,
  hasLostItsAddress,
  isAlone,
  isUp,
  stateOf,
  strangerAt,
} from '../model/node-state.ts';
import {
  type ClusterNode,
  hasAddress,
  nameOfId,
  namesOf,
  nodeById,
  replicasOf,
  slotOwners,
  type Topology,
} from '../model/topology.ts';
import {
  fixCommand,
  fixLine,
  fixRemedy,
  keysLostByRehoming,
  lastResorts,
  lossesOf,
  lossyFix,
  needsOperator,
} from '../remedies/by-fix.ts';
import { checkAgain, listRemedy, nodeRemedies, saveRemedy } from '../remedies/for-findings.ts';
import { argumentFor, inspect, seedsOf, waitRemedy, withPlural } from '../remedies/remedy.ts';
import { cause, holdings, reportCopy } from './cause-finding.ts';
import { keysLost, keysOf } from './copies.ts';
import { describeAge, writesMissed } from './copy-age.ts';
import { awaitsElection, comingElection, hasSettings, predictElection } from './election.ts';
import { outdatedFileRemedy, outsiderFindings, withOutdatedFile } from './outsiders.ts';
import { keysDiscarded, type Outage, type Recovery, writesAtRisk } from './recovery.ts';
import { splitFindings } from './split-causes.ts';

export function findCauses(topology: Topology, recovery: Recovery): Finding[] {
  const lost = lastResorts(topology, recovery);
  const [urgent, others]: [Finding[], Finding[]] = [[], []];
  for (const outage of recovery.outages) {
    const finding = outageFinding(topology, recovery, outage);
    const acts = finding.remedies?.some(
      (remedy) => !remedy.alternative && (remedy.action === 'run' || remedy.action === 'save'),
    );
    (acts === true && !lost.includes(outage) ? urgent : others).push(finding);
  }
  return [
    ...urgent,
    ...splitFindings(topology, recovery),
    ...others,
    ...chainFindings(topology, recovery),
    ...outsiderFindings(topology, recovery),
  ];
}

function outageFinding(topology: Topology, recovery: Recovery, outage: Outage): Finding {
  const { master, copies, slots, decision } = outage;
  const nodes = [...(master === undefined ? [] : [master]), ...copies];
  const remedies = outageRemedies(topology, recovery, outage);
  const found = (kind: FindingKind, message: Text): Finding => ({
    ...cause(kind, message, nodes, remedies),
    slots: slots.ranges(),
    copies: nodes.filter(isUp).map(reportCopy),
  });
  const ranges = `slots ${listRanges(slots.ranges())}`;
  if (master === undefined && decision.action === 'wait')
    return found(
      'stranded-keys',
      say`No master serves ${ranges}. ${mention(decision.node)} may have their keys, and ${describeState(topology, decision.node)}.`,
    );
  if (master === undefined)
    return found(
      'stranded-keys',
      say`No master serves ${ranges}, but their data exists: ${holdings(copies)}.`,
    );
  const name = say`Master ${mention(master)} (${ranges})`;
  if (isUp(master))
    return found(
      'master-lost-data',
      say`${name} has lost data, and the next synchronization, usually within seconds, deletes it on its replicas too: ${holdings(nodes)}.`,
    );
  const sentences = [say`${name} ${describeAbsence(topology, master)}`];
  if (copies.length > 0) sentences.push(say`Copies: ${holdings(copies)}.`);
  const doubts = (decision.action === 'give-up' ? withOutdatedFile(topology) : []).map(
    (node) => say`${mention(node)} may have its keys, with the nodes.conf of another cluster.`,
  );
  if (copies.length + doubts.length === 0 && decision.action === 'give-up')
    sentences.push('No node that answers has a copy.');
  if ('promotedReplica' in decision && writesAtRisk(topology, outage) !== undefined)
    doubts.push(say`${mention(decision.promotedReplica)} ${describeAge(decision.promotedReplica)}.`);
  if (decision.action === 'wait' && decision.node !== master)
    doubts.push(
      say`${mention(decision.node)} may have the best copy, and ${describeState(topology, decision.node)}.`,
    );
  return {
    ...found('master-unavailable', joinText([...sentences, ...doubts], ' ')),
    ...(doubts.length === 0 && wordsForSeveral(topology, master, copies)),
  };
}

function wordsForSeveral(
  topology: Topology,
  master: ClusterNode,
  copies: readonly ClusterNode[],
): Partial<Finding> {
  const predicate = describeStateOfSeveral(topology, master);
  const ofCopies = copies.some((copy) => keysOf(copy) > 0)
    ? 'Each has a copy.'
    : 'Their copies have no keys.';
  const detail = copies.length === 0 ? 'No node that answers has a copy.' : ofCopies;
  return predicate === undefined ? {} : { several: { noun: 'masters', predicate, detail } };
}

function outageRemedies(topology: Topology, recovery: Recovery, outage: Outage): Remedy[] {
  const { decision, master, copies } = outage;
  const election = comingElection(topology, outage);
  if (master !== undefined && election !== undefined)
    return [
      ...copies.filter((copy) => keysLost(election.candidates[0], copy) > 0).map(saveRemedy),
      electionRemedy(topology, recovery),
      ...returnRemedies(topology, master, election.candidates[0]),
    ];
  const discarded = keysDiscarded(outage);
  if (master !== undefined && writesAtRisk(topology, outage) !== undefined)
    return [
      // A master that returns without its data empties them.
      ...copies.filter((copy) => keysOf(copy) > 0).map(saveRemedy),
      ...lastRemedies(topology, recovery, master),
    ];
  if ('promotedReplica' in decision && discarded > 0) {
    const fuller = copies.filter((copy) => keysLost(decision.promotedReplica, copy) > 0);
    const text = say`Then let ${mention(decision.promotedReplica)}, which is the most recent, serve the slots`;
    return [
      ...fuller.map(saveRemedy),
      lossyFix(topology, recovery, text, `at least ${counted(discarded, 'key')}`),
    ];
  }
  switch (decision.action) {
    case 'promote':
      return promotionRemedies(topology, recovery, decision.master, decision.promotedReplica);
    case 'adopt':
      return [
        ...busRemedies(topology, master, decision.promotedReplica),
        fixRemedy(
          topology,
          recovery,
          say`${isAlone(decision.promotedReplica) ? 'Do not send CLUSTER MEET, which can delete keys. ' : ''}Make ${mention(decision.promotedReplica)} the master of these slots, with its keys`,
        ),
      ];
    case 'wait':
      // A replica that is cut off may be older than any snapshot.
      if (recovery.isPartitioned) return nodeRemedies(topology, decision.node);
      return waitingRemedies(topology, outage, decision.node);
    case 'give-up':
      return [
        ...withOutdatedFile(topology).map((node) => outdatedFileRemedy(topology, node)),
        ...lastRemedies(topology, recovery, decision.master),
      ];
    case 'save': {
      const { node } = decision;
      if (master === undefined || !isUp(master)) {
        const text = 'Then assign the slots to other masters';
        const restore = advice`trib restore FILE ${seedsOf(topology)}`;
        return [
          saveRemedy(node),
          lossyFix(topology, recovery, text, counted(keysOf(node), 'key')),
          inspect('Load the saved keys', restore),
        ];
      }
      if (node.masterId !== master.id) return [saveRemedy(node)];
      const promotion = takeover(topology, node, 'To continue with the data of the replica, promote it');
      const discards = say`what ${mention(master)} has written since`;
      return [
        saveRemedy(node),
        { ...promotion, command: plusFlags(promotion.command, '--allow-data-loss'), discards },
      ];
    }
  }
}

/**
 * Peers that reach the bus port of the new node drop the address of the old ID. A node that is alone with keys and without
 * slots has dropped them for an adoption, and then failed to join.
 */
function busRemedies(
  topology: Topology,
  master: ClusterNode | undefined,
  promotedReplica: ClusterNode,
): Remedy[] {
  const isUnreached = master !== undefined && stateOf(topology, master) === 'replaced' && hasAddress(master);
  if (!isUnreached && !(isAlone(promotedReplica) && promotedReplica.slotCount === 0)) return [];
  return [
    {
      action: 'connect',
      text: say`Make sure that the other nodes reach the bus port ${promotedReplica.busPort} of ${mention(promotedReplica)}`,
    },
  ];
}

function takeover(
  topology: Topology,
  replica: ClusterNode,
  text: Text,
): Remedy & { command: AdvisedCommand } {
  return {
    action: 'run',
    text,
    command: advice`trib failover ${seedsOf(topology)} ${argumentFor(replica)} --takeover`,
  };
}

function promotionRemedies(
  topology: Topology,
  recovery: Recovery,
  master: ClusterNode,
  promotedReplica: ClusterNode,
): Remedy[] {
  const text = say`Promote ${mention(promotedReplica)}${isUp(master) ? ' now' : ''}`;
  // The other side of a partition may be electing another replica.
  const isBeyondPartition =
    recovery.isPartitioned && !isUp(master) && !recovery.partitions[0]?.includes(promotedReplica);
  if (isBeyondPartition) return [fixRemedy(topology, recovery, text)];
  const plural = 'Promote the best replica of each';
  const promotion = withPlural(
    fixCommand(topology, recovery) === undefined
      ? takeover(topology, promotedReplica, text)
      : fixRemedy(topology, recovery, text),
    plural,
  );
  if (stateOf(topology, master) !== 'down') return [promotion];
  // Only `trib check` reads the settings that decide it.
  const mayBeElected =
    !hasSettings(topology) &&
    recovery.outages.some(
      (outage) => outage.master === master && predictElection(topology, outage, master).comes === 'yes',
    );
  const otherwise = (step: Text): Text => say`Only if none will be, ${asClause(step)}`;
  const promotions = mayBeElected
    ? [
        inspect(
          'A replica may be elected within seconds. See whether and when',
          advice`trib check ${seedsOf(topology)}`,
        ),
        asAlternative(withPlural({ ...promotion, text: otherwise(text) }, otherwise(plural))),
      ]
    : [promotion];
  return [...movedRemedies(topology), ...promotions, ...returnRemedies(topology, master, promotedReplica)];
}

function electionRemedy(topology: Topology, recovery: Recovery): Remedy {
  const text = 'Wait for the election';
  const elections = recovery.outages.flatMap((outage) => comingElection(topology, outage) ?? []);
  // `trib wait` ends only when every slot is served, and gives up after a minute.
  const endsOutage =
    !recovery.isPartitioned &&
    recovery.reconnect === undefined &&
    !slotOwners(topology).includes(undefined) &&
    elections.length === recovery.outages.length;
  if (!endsOutage) return { ...checkAgain(topology), text: `${text}, then check again` };
  const inSeconds = Math.max(...elections.map((election) => election.inSeconds));
  return waitRemedy(
    topology,
    text,
    ...(inSeconds > 30 ? ['--timeout', `${Math.ceil(inSeconds / 30)}m`] : []),
  );
}

/** For a master that a replica replaces. A replica that hung does not know for how long, so any may have missed writes. */
function returnRemedies(topology: Topology, master: ClusterNode, promotedReplica: ClusterNode): Remedy[] {
  if (stateOf(topology, master) !== 'down') return [];
  const wasImporting = topology.nodes.some(({ migrating }) =>
    migrating.some(({ nodeId }) => nodeId === master.id),
  );
  const ofImports =
    wasImporting && promotedReplica.view?.brand === 'valkey'
      ? '. If another tool was moving slots to it, delete entries like [6001-<-ID] from its nodes.conf, or it can take its slots back with old data'
      : '';
  const textFor = (name: Text, successor: Text): Text =>
    say`Start ${name} only after that: if it returns without its data, its replicas delete theirs. Copy its files first: it overwrites any writes that ${successor} has missed${ofImports}`;
  const text = textFor(mention(master), mention(promotedReplica));
  return [withPlural({ action: 'start', text, nodes: [master.id] }, textFor('each master', 'its successor'))];
}

function movedRemedies(topology: Topology): Remedy[] {
  return mayHaveMoved(topology)
    ? [listRemedy(topology, 'If the other nodes have new addresses, list them all', 'fix')]
    : [];
}

function waitingRemedies(
  topology: Topology,
  { master, copies: [best] }: Outage,
  node: ClusterNode,
): Remedy[] {
  const waiting = nodeRemedies(topology, node);
  const loadsSnapshot =
    node === master && node.refusal === 'loading' && best?.view?.settings?.get('appendonly') === 'no';
  if (!loadsSnapshot || best.masterId !== node.id || keysOf(best) === 0) return waiting;
  if (writesMissed(topology, best, node) !== undefined) return [saveRemedy(best), ...waiting];
  return [
    takeover(topology, best, say`Promote ${mention(best)}, or the snapshot overwrites its newer data`),
    ...waiting,
  ];
}

/** For a shard without a copy that is known to be recent. */
function lastRemedies(topology: Topology, recovery: Recovery, master: ClusterNode): Remedy[] {
  const down = [master, ...replicasOf(topology, master.id)].filter(
    (node) => stateOf(topology, node) === 'down',
  );
  const remedies = movedRemedies(topology);
  const search =
    remedies.length > 0
      ? []
      : [
          listRemedy(
            topology,
            'If a node of this shard runs with another ID or address, or was forgotten, add it',
          ),
        ];
  // The usual cause comes first.
  const isDown = down.includes(master);
  if (!isDown) remedies.push(...search);
  if (stateOf(topology, master) === 'replaced' && strangerAt(topology, master) === undefined)
    remedies.push(
      listRemedy(topology, 'If the node that took its address is down, start it with its data, and add it'),
    );
  if (hasLostItsAddress(topology, master))
    remedies.push({
      action: 'start',
      text: `If the files of master ${master.id.slice(0, 8)} still exist, start it with them at another address`,
      nodes: [master.id],
    });
  if (down.length > 0) remedies.push(shardStartRemedy(recovery, master, down));
  if (isDown) remedies.push(...search);
  const lost = lastResorts(topology, recovery);
  const isRefused = needsOperator(topology, {
    ...recovery,
    outages: recovery.outages.filter((outage) => !lost.includes(outage)),
  });
  // One command gives up all these shards, so it comes after the attempts to start each.
  if (isRefused || awaitsElection(topology, recovery) || lost.at(-1)?.master !== master) return remedies;
  const hasOldCopies = lost.some(({ decision }) => decision.action !== 'give-up');
  const whose = lost.length === 1 ? mention(master) : `these ${lost.length} masters`;
  const giveUp: Remedy = {
    action: 'run',
    text: hasOldCopies
      ? say`If the data of ${whose} is older or gone for good, continue with what is left`
      : lost.length === 1
        ? 'If the data is gone for good, serve the slots without it'
        : `If the data of these ${lost.length} shards is gone for good, serve their slots without it`,
    discards: joinText(lossesOf(topology, lost), ', and '),
    command: plusFlags(fixLine(topology, recovery), ...(hasOldCopies ? ['--allow-data-loss'] : [])),
  };
  const restore = inspect(
    'If you then restore a backup, take only the files of those slots: the others would bring back deleted keys',
  );
  return [...remedies, ...[giveUp, ...(hasOldCopies ? [] : [restore])].map(asAlternative)];
}

function shardStartRemedy(recovery: Recovery, master: ClusterNode, down: readonly ClusterNode[]): Remedy {
  const copy = recovery.outages.find((outage) => outage.master === master)?.copies[0];
  const hasCopy = copy !== undefined && keysOf(copy) > 0;
  const caution = hasCopy ? say`, unless that is older than the data of ${mention(copy)}` : '';
  const newestFirst =
    'start the one with the newest data on disk, and check again before you start the others. Copy the files of all first: a master overwrites its replicas';
  const text =
    down.length === 1
      ? say`Start ${namesOf(down)} again, with its data${caution}`
      : say`Of ${namesOf(down)}, ${newestFirst}`;
  const start: Remedy = { action: 'start', text, nodes: down.map(({ id }) => id) };
  const plural =
    down.length === 1 ? 'Start them again, with their data' : `Of the nodes of each shard, ${newestFirst}`;
  return down.includes(master) && !hasCopy ? withPlural(start, plural) : start;
}

function chainFindings(topology: Topology, recovery: Recovery): Finding[] {
  return recovery.rehomings.map(({ replica, master }) => {
    const { masterId = '' } = replica;
    const followed =
      nodeById(topology, masterId)?.role !== 'replica'
        ? 'a node that no longer exists'
        : say`${mention(nameOfId(topology, masterId))}, which is a replica itself`;
    const text = say`Make it a replica of ${mention(master)}`;
    const lost = keysLostByRehoming(topology, recovery, replica);
    const remedies =
      lost === 0
        ? [fixRemedy(topology, recovery, text)]
        : [saveRemedy(replica), lossyFix(topology, recovery, text, counted(lost, 'key'))];
    const message = say`Replica ${mention(replica)} follows ${followed}, so it cannot replace a master.`;
    return { ...cause('replica-without-master', message, [replica], remedies), severity: 'warning' };
  });
}
