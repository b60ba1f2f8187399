import { statSync } from 'node:fs';

import { messageOf } from '../../../errors.ts';
import { warn } from '../../../util/unknown-names.ts';
import type { Environment } from '../../environment/environment.ts';
import { appendStamps, queueStamp } from '../../environment/logs/stamps.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { RunFolder } from './run-folder.ts';

/** Until a log file exists there is nothing to stamp. */
const POLL_MS = { usual: 10, withoutLogs: 250 };
/**
 * The pause between two readings of the log sizes is this time multiplied by the number of nodes. It bounds the cost,
 * however many events the history has.
 */
const PAUSE_NS = 500_000;
/** The log of the client programs. */
const CLIENT = 'client';

/**
 * Records timestamps from the history's clock for the logs as they grow, until the returned function is called. Nodes
 * write directly to their files, because a pipe through the runner would block them whenever the runner is busy.
 */
export function stampLogs(
  environment: Pick<Environment, 'nodes' | 'pool' | 'logFile' | 'stampLogs'>,
  recorder: Recorder,
  folder: RunFolder,
): () => void {
  environment.stampLogs?.(() => recorder.now());
  const sizes = new Map<string, number>();
  let dueAt = 0;
  let hasWarned = false;
  let pollMs = POLL_MS.withoutLogs;
  // An error causes only a warning, because the verdict does not depend on the timestamps.
  const attempt = (step: () => void): void => {
    try {
      step();
    } catch (error) {
      if (!hasWarned) warn(`the report may lack the times of log lines: ${messageOf(error)}`);
      hasWarned = true;
    }
  };
  const stamp = (name: string, file: string, time: number): void => {
    const size = statSync(file, { throwIfNoEntry: false })?.size;
    if (size === undefined) return;
    pollMs = POLL_MS.usual;
    if (size === (sizes.get(name) ?? 0)) return;
    sizes.set(name, size);
    queueStamp(folder.logFile(name), { time, size });
  };
  const sample = (time: number): void =>
    attempt(() => {
      const nodes = environment.pool?.names ?? environment.nodes.map(({ id }) => id);
      if (environment.stampLogs === undefined)
        for (const node of nodes) stamp(node, environment.logFile(node), time);
      if (!nodes.includes(CLIENT)) stamp(CLIENT, folder.logFile(CLIENT), time);
      dueAt = time + (pollMs === POLL_MS.usual ? nodes.length * PAUSE_NS : pollMs * 1e6);
    });
  const poll = (): void => {
    sample(recorder.now());
    timer = setTimeout(poll, pollMs).unref();
  };
  let timer = setTimeout(poll, 0).unref();
  // Sample at events too, unless the last sample was too recent. A line that a node logged before its answer is then
  // listed before that answer.
  const unsubscribe = recorder.subscribe(({ time }) => {
    if (time >= dueAt) sample(time);
  });
  return () => {
    clearTimeout(timer);
    unsubscribe();
    sample(recorder.now());
    for (const name of sizes.keys()) attempt(() => appendStamps(folder.logFile(name)));
  };
}
