import type { VNode } from 'preact';

import { clusterCard } from '../cluster/cluster-card.ts';
import { logsCard } from '../cluster/logs-card.ts';
import { h } from '../element.ts';
import { shown } from '../state.ts';
import { card } from '../ui/index.ts';
import { unseen } from '../unseen.ts';
import type { View } from '../view.ts';
import { chartsCard } from './charts-card.ts';
import { eventsCard } from './events-card.ts';
import { nodesCard } from './nodes-card.ts';
import { problemsCard } from './problems-card.ts';
import { statusCard } from './status-card.ts';

export const overviewView: View = { name: 'Overview', path: 'overview', render: nowView, hasTimeline: true };

/** The overview of the cluster at the moment that is shown, with the most important information first. */
export function nowView(): VNode {
  const { frame, recording } = shown.value;
  if (recording.latest === null) return unseen();
  return h(
    'div',
    { class: 'cluster-overview' },
    statusCard(frame),
    frame === null ? card({ title: 'To do' }, unseen()) : problemsCard(frame),
    eventsCard(),
    clusterCard(),
    chartsCard(),
    logsCard(),
    frame === null ? null : nodesCard(frame, recording),
  );
}
