import type { VNode } from 'preact';

import { clusterCard } from '../cluster/cluster-card.ts';
import { logsCard } from '../cluster/logs-card.ts';
import { h } from '../element.ts';
import { shown } from '../state.ts';
import { emptyState } from '../ui/index.ts';
import type { View } from '../view.ts';
import { chartsCard } from './charts-card.ts';
import { eventsCard } from './events-card.ts';
import { isOutdated } from './is-outdated.ts';
import { nodesCard } from './nodes-card.ts';
import { problemsCard } from './problems-card.ts';
import { statusCard } from './status-card.ts';

export const overviewView: View = { name: 'Overview', path: 'overview', render: nowView, hasTimeline: true };

/** The overview of the cluster at the moment that is shown, with the most important information first. */
export function nowView(): VNode {
  const { frame, recording } = shown.value;
  if (frame === null) return emptyState('Connecting to the cluster…');
  return h(
    'div',
    { class: 'cluster-overview' },
    statusCard(frame, isOutdated()),
    problemsCard(frame, isOutdated()),
    eventsCard(),
    clusterCard(),
    chartsCard(),
    logsCard(),
    nodesCard(frame, recording),
  );
}
