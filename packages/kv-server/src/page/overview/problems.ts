import { count, plural } from '@seaworthy/porcupine/page';

import { ago } from '../format.ts';
import { summaryOf, type ClusterSummary } from '../headline.ts';
import type { Frame } from '../recording.ts';
import { currentReports } from './numbers.ts';

/** Something that an operator should act on. */
export interface Problem {
  /**
   * `bad` means that requests fail or data is at risk. `warn` means that this may happen soon. `info` is only advice.
   */
  readonly tone: 'bad' | 'warn' | 'info';
  readonly title: string;
  /** An explanation of the problem, and its remedy. */
  readonly text: string;
  /** Whether the remedy may be a change of the members. */
  readonly concernsMembers?: boolean;
}

/** A node counts as far behind if it lags by more than this many entries, as in `seaworthy doctor`. */
const FAR_BEHIND = 10_000;
const TONES = ['bad', 'warn', 'info'];

/** The headings for the servers' conditions. A condition that is missing here is shown under its name. */
const CONDITIONS = new Map<string, { title: string; isBad?: boolean; isOfCluster?: boolean }>([
  ['disk-full', { title: 'Full disk', isBad: true }],
  ['disk-space', { title: 'Little disk space' }],
  ['disk-slow', { title: 'Slow disk' }],
  ['memory', { title: 'Little memory' }],
  ['quota', { title: 'The quota is running out', isOfCluster: true }],
  ['small-member', { title: 'A member has too little memory', isOfCluster: true }],
  ['clock', { title: 'Clock jump' }],
  ['certificates', { title: 'Certificate problem' }],
  ['diverged', { title: 'The members’ data differs', isBad: true, isOfCluster: true }],
  ['data-directory', { title: 'The data directory was deleted', isBad: true }],
  ['audit-log', { title: 'The audit log cannot be written', isBad: true }],
  ['protection', { title: 'A port is not fully protected', isBad: true }],
  ['rival-cluster', { title: 'A listed node runs another cluster', isBad: true }],
  ['lost-writes', { title: 'Acknowledged writes were lost', isBad: true, isOfCluster: true }],
  ['alarm', { title: 'An alarm is active', isBad: true, isOfCluster: true }],
]);

function listOf(names: readonly string[]): string {
  return new Intl.ListFormat('en-GB').format(names.toSorted());
}

/** The problems of a cluster, the most urgent first. */
export function problemsOf(frame: Frame): readonly Problem[] {
  const summary = summaryOf(frame);
  return [
    ...leadership(summary),
    ...unresponsive(frame, summary),
    ...cutOff(summary),
    ...conditions(frame, summary.up),
    ...replication(frame, summary),
    ...advice(frame, summary),
  ].sort((a, b) => TONES.indexOf(a.tone) - TONES.indexOf(b.tone));
}

function leadership({ leader, spare }: ClusterSummary): readonly Problem[] {
  if (leader !== null) return [];
  if (spare < 0)
    return [
      {
        tone: 'bad',
        title: 'No majority: writes and linearizable reads wait',
        text: `Start or reconnect ${plural(-spare, 'more voter')}. If a majority is gone for good, and not just cut off, see “seaworthy-server recover --help”.`,
      },
    ];
  return [
    {
      tone: 'bad',
      title: 'No leader: writes and linearizable reads wait',
      text: 'An election usually takes under two seconds. If this lasts, check the network between the nodes’ peer ports.',
    },
  ];
}

function unresponsive({ nodes, at }: Frame, { up, leader, spare }: ClusterSummary): readonly Problem[] {
  const down = [...nodes].filter(([node]) => !up.includes(node));
  const [first] = down;
  if (first === undefined) return [];
  const isOne = down.length === 1;
  const them = isOne ? 'it' : 'them';
  // A node that never responded may have been down before the recording began.
  const silentMs = at - Math.max(...down.map(([, { silentSince }]) => silentSince ?? at));
  const isExact = isOne && first[1].look !== null;
  const canReplace = leader !== null;
  return [
    {
      tone: 'warn',
      title: `${listOf(down.map(([node]) => node))}: no response for ${isExact ? '' : 'at least '}${ago(silentMs)}`,
      text: [
        canReplace && spare === 0 ? 'The next failure of a voter stops the cluster.' : '',
        `Start ${them} or check the network${canReplace ? `; if gone for good, replace ${them}` : ''}.`,
        first[1].why === ''
          ? ''
          : `Last error${isOne ? '' : ` of ${first[0]}`}: ${first[1].why.replace(/\.$/, '')}.`,
      ]
        .join(' ')
        .trim(),
      concernsMembers: canReplace,
    },
  ];
}

function cutOff(summary: ClusterSummary): readonly Problem[] {
  if (summary.cutOff.length === 0) return [];
  return [
    {
      tone: 'warn',
      title: `${listOf(summary.cutOff)}: cut off from the leader`,
      text: 'The leader gets no answer although the process runs. Check the network and the firewall between the peer ports.',
    },
  ];
}

/** One problem for each condition, with the text of the first node that reports it. */
function conditions({ nodes }: Frame, up: readonly string[]): readonly Problem[] {
  const all = up
    .toSorted()
    .flatMap((node) => (nodes.get(node)?.look?.conditions ?? []).map((each) => ({ node, ...each })));
  return all
    .filter((each) => all.find(({ name }) => name === each.name) === each)
    .map(({ node, name, detail }) => {
      const { title = name, isBad = false, isOfCluster = false } = CONDITIONS.get(name) ?? {};
      const affected = all.filter((each) => each.name === name).map((each) => each.node);
      const isShared = isOfCluster || affected.length === 1;
      return {
        tone: isBad ? 'bad' : 'warn',
        title: isOfCluster ? title : `${title} on ${listOf(affected)}`,
        text: isShared ? `${detail.charAt(0).toUpperCase()}${detail.slice(1)}.` : `On ${node}, ${detail}.`,
      };
    });
}

function replication(frame: Frame, summary: ClusterSummary): readonly Problem[] {
  const statuses = summary.up.flatMap((node) => {
    const status = frame.nodes.get(node)?.look?.status;
    return status === undefined ? [] : [{ ...status, node }];
  });
  const commit = Math.max(0, ...statuses.map((status) => status.commit));
  const late = statuses.filter(
    ({ node, applied }) => commit - applied > FAR_BEHIND && !summary.cutOff.includes(node),
  );
  const damaged = statuses.filter(({ lost }) => (lost ?? null) !== null);
  const problems: Problem[] = [];
  if (late.length > 0)
    problems.push({
      tone: 'warn',
      title: `${listOf(late.map(({ node }) => node))}: ${count(commit - Math.max(...late.map(({ applied }) => applied)))} entries behind`,
      text: 'A new or restarted node catches up by itself. If the lag does not shrink, check its disk, its processor and the network.',
    });
  if (damaged.length > 0)
    problems.push({
      tone: 'warn',
      title: `${listOf(damaged.map(({ node }) => node))}: log entries lost to damage`,
      text: 'Such a node cannot lead until it has them again from the others. Keep the other nodes running, and check its disk.',
    });
  return problems;
}

function advice(frame: Frame, { voters }: ClusterSummary): readonly Problem[] {
  const releases = new Set(currentReports(frame).map(({ status }) => status.version));
  const problems: Problem[] = [];
  if (releases.size > 1)
    problems.push({
      tone: 'info',
      title: `The nodes run different releases: ${listOf([...releases])}`,
      text: 'New features stay off until all nodes are upgraded.',
      concernsMembers: true,
    });
  if (voters.length === 1)
    problems.push({
      tone: 'info',
      title: 'One voter tolerates no failure',
      text: 'If it stops, so does the cluster. Add two nodes.',
      concernsMembers: true,
    });
  if (voters.length > 0 && voters.length % 2 === 0)
    problems.push({
      tone: 'info',
      title: `${voters.length} voters tolerate no more failures than ${voters.length - 1}`,
      text: 'Add a node to make their number odd.',
      concernsMembers: true,
    });
  return problems;
}
