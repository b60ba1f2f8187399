import type { NodeId, RaftNode } from '@seaworthy/core';
import { membersOf } from '@seaworthy/replica/internal';

import type { NodeMonitor } from '../../health/node-monitor.ts';
import type { NodeProbe, NodeReport } from '../../health/node-report.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvService } from '../../service/kv-service.ts';
import { ApiError } from '../shared/api-error.ts';

/** The components from which a node's report is built. */
export interface NodeReportSources {
  readonly monitor: NodeMonitor;
  readonly service: KvService;
  readonly machine: Pick<KvStateMachine, 'liveBytes' | 'quotaBytes' | 'store'>;
}

/** The report of this node, with the events after number `since`. Throws while the node recovers. */
export function reportNode({ monitor, service, machine }: NodeReportSources, since: number): NodeReport {
  const { node } = monitor;
  const status = monitor.status(false);
  if (node === null || status === null) throw new ApiError('not_ready', `this node ${monitor.activity}`);
  const seen = node.inspect();
  let requests = 0;
  for (const count of service.requests.values()) requests += count;
  return {
    boot: monitor.boot,
    status,
    learners: seen.view.configuration.learners,
    terms: termsOf(seen),
    impatience: seen.view.impatience,
    requests,
    writes: { ...service.writesDone },
    connections: monitor.connections(),
    liveBytes: machine.liveBytes,
    quotaUsedBytes: machine.store.quotaUsedBytes,
    quotaBytes: machine.quotaBytes,
    conditions: monitor.conditions?.all.filter(({ ok }) => !ok) ?? [],
    events: monitor.events.after(since),
    messages: monitor.messages.after(since),
  };
}

/** One probe for each member, including this node. */
export function probesFrom(options: NodeReportSources): readonly NodeProbe[] {
  const { node, membership } = options.monitor;
  if (node === null) return [];
  const self = (since: number): Promise<NodeReport> =>
    new Promise((resolve) => resolve(reportNode(options, since)));
  return membersOf(node.status().configuration).map((id) => ({
    node: id,
    look: (since) => (id === node.id ? self(since) : requestReport(membership, id, since)),
  }));
}

async function requestReport(
  membership: NodeMonitor['membership'],
  member: NodeId,
  since: number,
): Promise<NodeReport> {
  if (membership === null) throw new Error('this server cannot query other members');
  return (await membership.requestReport(member, since)) as NodeReport;
}

/** Maximum number of terms in a report. */
const MAX_TERMS = 40;

/** Finds the first log index of each recent term. A binary search works because terms never decrease along the log. */
function termsOf(seen: ReturnType<RaftNode<unknown>['inspect']>): NodeReport['terms'] {
  const { view } = seen;
  const terms: [number, number][] = [];
  const oldest = view.snapshot + 1;
  for (let last: number = view.last; last >= oldest && terms.length < MAX_TERMS;) {
    const term = seen.termAt(last as typeof view.last);
    if (term === undefined) break;
    let [from, to] = [oldest, last];
    while (from < to) {
      const middle = Math.floor((from + to) / 2);
      if (seen.termAt(middle as typeof view.last) === term) to = middle;
      else from = middle + 1;
    }
    terms.unshift([from, term]);
    last = from - 1;
  }
  return terms;
}
