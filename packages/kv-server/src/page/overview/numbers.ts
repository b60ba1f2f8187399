import { count } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { ago } from '../format.ts';
import { isSilent } from '../headline.ts';
import type { Frame, Recording, NodeSample } from '../recording.ts';

/** The window over which rates are computed. */
const WINDOW_MS = 2_000;

/** Requests per second that a node answered lately; null where it is not known. */
function rateOf(now: NodeSample | undefined, before: NodeSample | undefined): number | null {
  if (!now?.look || !before?.look || now.look.boot !== before.look.boot || now.at <= before.at) return null;
  return (1_000 * (now.look.requests - before.look.requests)) / (now.at - before.at);
}

type Measure = (recording: Recording, moment: number) => number;

/** Makes a cluster-wide metric, memoized per frame, as frames are immutable. */
function measure(find: (now: Frame, before: Frame | null) => number): Measure {
  const known = new WeakMap<Frame, number>();
  return (recording, moment) => {
    const frame = recording.frameAt(moment);
    if (frame === null) return 0;
    const value = known.get(frame) ?? find(frame, recording.frameAt(frame.at - WINDOW_MS));
    known.set(frame, value);
    return value;
  };
}

/** Requests per second of all nodes. */
export const rateAt: Measure = measure((now, before) =>
  [...now.nodes].reduce((sum, [node, sample]) => sum + (rateOf(sample, before?.nodes.get(node)) ?? 0), 0),
);

/** The mean latency of these nodes' recent writes, in milliseconds; null if there were none. */
function writeMsOf(
  pairs: readonly (readonly [now: NodeSample, before: NodeSample | undefined])[],
): number | null {
  let [count, waitedMs] = [0, 0];
  for (const [now, before] of pairs) {
    if (!now.look?.writes || !before?.look?.writes || now.look.boot !== before.look.boot) continue;
    count += now.look.writes.count - before.look.writes.count;
    waitedMs += now.look.writes.waitedMs - before.look.writes.waitedMs;
  }
  return count > 0 ? waitedMs / count : null;
}

/** The mean write latency in milliseconds; 0 if there were no writes. */
export const writeMsAt: Measure = measure(
  (now, before) => writeMsOf([...now.nodes].map(([node, sample]) => [sample, before?.nodes.get(node)])) ?? 0,
);

/** The sync latency of the slowest disk, in milliseconds; 0 if no node reports one. */
export const diskMsAt: Measure = measure((now) =>
  Math.max(0, ...[...now.nodes.values()].map(({ look }) => look?.status.syncMs ?? 0)),
);

/** The table of metrics per node. */
export function numbers(frame: Frame, recording: Recording): VNode {
  const before = recording.frameAt(frame.at - WINDOW_MS);
  const row = ([node, sample]: readonly [string, NodeSample]): VNode => {
    const { look, at } = sample;
    const rate = rateOf(sample, before?.nodes.get(node));
    const writeMs = writeMsOf([[sample, before?.nodes.get(node)]]);
    const cells = [
      look === null
        ? '?'
        : `${isSilent(sample, frame.at) ? 'was ' : ''}${look.status.role}, term ${look.status.term}`,
      rate === null ? '?' : `${count(Math.round(rate))}/s`,
      writeMs === null ? '–' : `${writeMs.toFixed(1)} ms`,
      look === null ? '?' : count(look.connections),
      typeof look?.status.syncMs === 'number' ? `${look.status.syncMs.toFixed(1)} ms` : '?',
      look === null ? 'never' : isSilent(sample, frame.at) ? `${ago(frame.at - at)} ago` : 'now',
    ];
    return h(
      'tr',
      { key: node },
      h('th', { scope: 'row' }, node),
      ...cells.map((cell) => h('td', null, cell)),
    );
  };
  return h(
    'table',
    { class: 'data-table numbers' },
    h(
      'thead',
      null,
      h(
        'tr',
        null,
        ...['Node', 'Role', 'Requests', 'Writes', 'Connections', 'Disk sync', 'Last seen'].map((name) =>
          h('th', null, name),
        ),
      ),
    ),
    h('tbody', null, ...[...frame.nodes].sort(([a], [b]) => (a < b ? -1 : 1)).map(row)),
  );
}
