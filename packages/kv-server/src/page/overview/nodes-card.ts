import { count, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import type { State } from '../../api/live/live-feed.ts';
import { h } from '../element.ts';
import { ago, size } from '../format.ts';
import type { Frame, Recording } from '../recording.ts';
import { badge, card, table, type Column } from '../ui/index.ts';
import { currentReport, requestRate, WINDOW_MS, writeMs, type Metric } from './numbers.ts';
import { milliseconds, perSecond } from './units.ts';

/**
 * The figures of each node. A node that does not respond shows no figures, because its last figures would be
 * mistaken for current ones.
 */
export function nodesCard(frame: Frame, recording: Recording): VNode {
  const begin = Math.max(recording.from, frame.at - WINDOW_MS);
  const before = (recording.hasSeen(begin) ? recording.frameAt(begin) : null) ?? frame;
  const reportOf = (node: string): State | null => currentReport(frame.nodes.get(node), frame.at);
  const ofNode = (metric: Metric) => (node: string) =>
    metric({ at: frame.at, nodes: new Map([...frame.nodes].filter(([each]) => each === node)) }, before);
  const figure = (
    name: string,
    valueOf: (node: string) => number | null | undefined,
    format: (value: number) => string,
    isOptional = true,
  ): Column<string> => ({
    name,
    kind: 'number',
    isOptional,
    cell: (node) => {
      const value = reportOf(node) === null ? null : (valueOf(node) ?? null);
      return value === null ? '–' : format(value);
    },
  });
  const role = (node: string): VNode | string => {
    const [report, sample] = [reportOf(node), frame.nodes.get(node)];
    if (report !== null) return report.learners.includes(report.status.node) ? 'learner' : report.status.role;
    return h(
      'span',
      null,
      badge('warn', 'No response'),
      sample?.look
        ? h('span', { class: 'hint wide-only' }, ` last seen ${ago(frame.at - sample.at)} ago`)
        : null,
    );
  };
  return card(
    { title: 'Nodes', class: 'numbers' },
    table({
      label: 'Figures of each node',
      rows: [...frame.nodes.keys()].sort(),
      keyOf: (node) => node,
      columns: [
        { name: 'Node', cell: visible },
        { name: 'Role', cell: role },
        figure('Term', (node) => reportOf(node)?.status.term, count),
        figure('Requests', ofNode(requestRate), perSecond, false),
        figure('Mean write', ofNode(writeMs), milliseconds),
        figure('Disk sync', (node) => reportOf(node)?.status.syncMs, milliseconds, false),
        figure('Connections', (node) => reportOf(node)?.connections, count),
        figure('Applied index', (node) => reportOf(node)?.status.applied, count),
        figure('Size', (node) => reportOf(node)?.liveBytes, size),
      ],
    }),
  );
}
