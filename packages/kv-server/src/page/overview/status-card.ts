import { count, plural, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { summaryOf } from '../headline.ts';
import type { Frame } from '../recording.ts';
import { card } from '../ui/index.ts';
import { healthOf } from './health.ts';
import { newestReport } from './numbers.ts';

/** Shows the cluster's health, its leader, the number of nodes that are up, and the amount of stored data. */
export function statusCard(frame: Frame | null): VNode {
  return card(
    { title: 'Status' },
    h('dl', { class: 'stats' }, ...(frame === null ? unknownStats() : statsOf(frame))),
  );
}

function unknownStats(): readonly VNode[] {
  return [
    stat('Health', 'Unknown', 'not seen'),
    ...['Leader', 'Nodes up', 'Keys'].map((name) => stat(name, '–', '')),
  ];
}

function statsOf(frame: Frame): readonly VNode[] {
  const { leader, term, voters, up, cutOff, spare } = summaryOf(frame);
  const { tone, label } = healthOf(frame);
  const status = newestReport(frame)?.status;
  const tolerance =
    spare < 0
      ? `needs ${plural(-spare, 'more voter')}`
      : `tolerates ${spare === 0 ? 'no failure' : plural(spare, 'failure')}`;
  const majority = voters.length === 0 ? '' : `majority is ${Math.floor(voters.length / 2) + 1}`;
  return [
    stat('Health', label, tolerance, `tone-${tone}`),
    stat('Leader', leader === null ? 'None' : visible(leader), `term ${count(term)}`),
    stat(
      'Nodes up',
      `${up.length} of ${frame.nodes.size}`,
      cutOff.length > 0 ? `${cutOff.length} cut off` : majority,
    ),
    stat('Keys', status ? count(status.keys) : '–', status ? `revision ${count(status.revision)}` : ''),
  ];
}

/** A figure with its name and a note, for a `dl` of the class `stats`. */
export function stat(name: string, value: string, note: string, tone?: string): VNode {
  return h(
    'div',
    { class: tone },
    h('dt', null, name),
    h('dd', { class: `stat-value ${value.length > 11 ? 'is-long' : ''}` }, value),
    h('dd', { class: 'hint' }, note),
  );
}
