import { count, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import type { State } from '../../api/live/live-feed.ts';
import { h } from '../element.ts';
import { ago } from '../format.ts';
import { isSilent, summaryOf } from '../headline.ts';
import type { NodeSample } from '../recording.ts';
import { shown } from '../state.ts';
import { card, termClass } from '../ui/index.ts';
import { unseen } from '../unseen.ts';
import { legend } from './cluster-card.ts';
import { lagOf, stripOf, windowOf, type LogRun, type LogWindow } from './log-strip.ts';
import { namesOf } from './sides.ts';

/** The ends of the nodes' logs at the moment shown, on one scale. */
export function logsCard(): VNode {
  const { frame } = shown.value;
  if (frame === null) return card({ title: 'Logs' }, unseen());
  const logs = [...frame.nodes.values()].flatMap(({ look }) => look ?? []);
  const range = windowOf(logs);
  const { leader } = summaryOf(frame);
  const row = (node: string): VNode => {
    const sample = frame.nodes.get(node) as NodeSample;
    return h(
      'tr',
      { key: node, class: isSilent(sample, frame.at) ? 'stale' : '' },
      h(
        'th',
        { scope: 'row' },
        h('span', { class: 'log-name', title: visible(node) }, visible(node)),
        h('span', { class: 'log-star', title: 'leader' }, node === leader ? '★' : ''),
      ),
      h('td', null, sample.look === null ? h('div', { class: 'log-strip' }) : strip(sample.look, range)),
      h('td', { class: 'log-state' }, stateOf(sample, logs, frame.at)),
    );
  };
  return card(
    { title: 'Logs', class: 'logs-card', hint: `entries ${count(range.start + 1)} to ${count(range.end)}` },
    h(
      'table',
      { class: 'logs' },
      h(
        'thead',
        { class: 'visually-hidden' },
        h('tr', null, ...['node', 'log', 'state'].map((name) => h('th', null, name))),
      ),
      h('tbody', null, ...namesOf(frame).map(row)),
    ),
    legend([
      ['uncommitted', 'not committed'],
      ['unapplied', 'not applied'],
      ['snapshot', 'in a snapshot'],
    ]),
  );
}

function stateOf(sample: NodeSample, logs: readonly State[], now: number): string {
  const { look, silentSince } = sample;
  if (isSilent(sample, now)) return `silent for ${ago(now - (silentSince ?? now))}`;
  if (look === null) return 'no response';
  const behind = lagOf(look, logs);
  const open = look.status.last - look.status.commit;
  if (behind > 0) return `${count(behind)} behind`;
  return open > 0 ? `${count(open)} uncommitted` : 'up to date';
}

function strip(look: State, range: LogWindow): VNode {
  const { last, commit, applied } = look.status;
  const { terms, snapshot, unapplied, uncommitted } = stripOf(look, range);
  return h(
    'div',
    {
      class: 'log-strip',
      role: 'img',
      'aria-label': `log up to ${last}, committed up to ${commit}, applied up to ${applied}`,
    },
    block(snapshot, 'log-snapshot', 'snapshot'),
    ...terms.map((run) => block(run, `log-term ${termClass(run.term)}`, `term ${run.term}`)),
    block(unapplied, 'log-unapplied', ''),
    block(uncommitted, 'log-uncommitted', ''),
  );
}

function block(run: LogRun | null, kind: string, text: string): VNode | null {
  if (run === null) return null;
  // Position the block by its right edge. A block that is widened to the minimum width then extends into the log, and
  // not beyond the log's end.
  const style = { right: `${100 * (1 - run.left - run.width)}%`, width: `${100 * run.width}%` };
  return h('div', { class: kind, style, title: text }, h('span', null, text));
}
