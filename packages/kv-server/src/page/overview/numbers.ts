import type { State } from '../../api/live/live-feed.ts';
import { isSilent } from '../headline.ts';
import type { Frame, NodeSample } from '../recording.ts';

/** The shortest window over which rates are computed. */
export const WINDOW_MS = 2_000;

/** Computes a figure for the interval between two frames. Returns null if the figure is not known. */
export type Metric = (now: Frame, before: Frame) => number | null;

/** Two reports of one process. */
interface Interval {
  readonly now: State;
  readonly before: State;
  readonly ms: number;
}

/**
 * Pairs each node's reports from two frames. Leaves out the nodes that sent nothing new, and the nodes whose counters
 * were reset by a restart.
 */
function intervalsOf(now: Frame, before: Frame): readonly Interval[] {
  return [...now.nodes].flatMap(([node, { look, at }]) => {
    const earlier = before.nodes.get(node);
    if (!look || !earlier?.look || look.boot !== earlier.look.boot || at <= earlier.at) return [];
    return [{ now: look, before: earlier.look, ms: at - earlier.at }];
  });
}

/** The growth of a counter per second, summed over the nodes that report it. */
function perSecond(counterOf: (report: State) => number | undefined): Metric {
  return (frame, earlier) => {
    const rates = intervalsOf(frame, earlier).flatMap(({ now, before, ms }) => {
      const [to, from] = [counterOf(now), counterOf(before)];
      return to === undefined || from === undefined ? [] : [(1_000 * (to - from)) / ms];
    });
    return rates.length === 0 ? null : rates.reduce((sum, rate) => sum + rate);
  };
}

export const requestRate: Metric = perSecond(({ requests }) => requests);
export const writeRate: Metric = perSecond(({ writes }) => writes?.count);

/** The mean latency of writes in milliseconds; null if there were none. */
export const writeMs: Metric = (frame, earlier) => {
  let [count, waitedMs] = [0, 0];
  for (const { now, before } of intervalsOf(frame, earlier)) {
    if (!now.writes || !before.writes) continue;
    count += now.writes.count - before.writes.count;
    waitedMs += now.writes.waitedMs - before.writes.waitedMs;
  }
  return count > 0 ? waitedMs / count : null;
};

/** A node's report, unless the node has stopped responding. */
export function currentReport(sample: NodeSample | undefined, at: number): State | null {
  return sample === undefined || isSilent(sample, at) ? null : sample.look;
}

/** The reports of the nodes that respond. */
export function currentReports({ nodes, at }: Frame): readonly State[] {
  return [...nodes.values()].flatMap((sample) => currentReport(sample, at) ?? []);
}

/** The report of the responding node with the highest applied index. */
export function newestReport(frame: Frame): State | null {
  return currentReports(frame).toSorted((a, b) => b.status.applied - a.status.applied)[0] ?? null;
}

/** The sync latency of the slowest disk, in milliseconds. */
export function diskMs(frame: Frame): number | null {
  const all = currentReports(frame).flatMap(({ status }) => status.syncMs ?? []);
  return all.length === 0 ? null : Math.max(...all);
}
