import type { VNode } from 'preact';

import { lostForMs, moment } from './state.ts';
import { emptyState } from './ui/index.ts';

/** Stands in for whatever would describe the cluster at a moment that the page has not seen. */
export function unseen(): VNode {
  if (moment.value !== null) return emptyState('Unknown', 'The page did not see the cluster at this moment.');
  if (lostForMs.value === null) return emptyState('Connecting to the cluster…');
  return emptyState(
    'Unknown',
    'Check that this page’s server runs and can be reached, or open the page of another node.',
  );
}
