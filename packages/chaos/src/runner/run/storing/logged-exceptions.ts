// A thread can die while its process keeps running. No exit reveals that, so when the system has stopped serving, the
// runner searches the logs for such an exception.
import { StampReader } from '../../environment/logs/stamps.ts';
import { readLastException } from '../../environment/process/exits/log-tail.ts';
import type { Results } from '../../verdict/results.ts';
import type { RunFolder } from './run-folder.ts';

/** An exception may come this long before the first operation that suffers from it. */
const LEAD_SECONDS = 10;

type Outcome = Pick<Results, 'rules' | 'crashes' | 'firstViolationSeconds'> & {
  readonly operations: Pick<Results['operations'], 'ok'>;
};

/**
 * Quotes one node's exception if the system stopped serving, or never served. Nodes that crashed are skipped, because a
 * crash is quoted separately.
 */
export function remarkOnExceptions(folder: RunFolder, nodes: readonly string[], outcome: Outcome): string[] {
  const { rules = [], crashes = [], firstViolationSeconds = 0, operations } = outcome;
  const hasStopped = rules.some(({ name, verdict }) => name === 'liveness' && verdict === 'invalid');
  if (!hasStopped && operations.ok > 0) return [];
  const since = (firstViolationSeconds - LEAD_SECONDS) * 1e9;
  const [first, ...others] = nodes
    .filter((node) => !crashes.some((crash) => crash.node === node))
    .map((node) => ({ node, lines: exceptionSince(folder.logFile(node), since) }))
    .filter(({ lines }) => lines.length > 0);
  if (first === undefined) return [];
  const also = others.length === 0 ? '' : ` (as did ${others.map(({ node }) => node).join(', ')})`;
  const quote = first.lines.map((line) => line.trim()).join(' | ');
  return [`${first.node} logged an exception without exiting${also}: ${quote}`];
}

function exceptionSince(logFile: string, time: number): readonly string[] {
  const stamps = StampReader.open(logFile);
  try {
    return readLastException(logFile, stamps?.sizeAt(time) ?? 0);
  } finally {
    stamps?.close();
  }
}
