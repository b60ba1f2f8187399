import { isDeepStrictEqual } from 'node:util';

import type { FailedAssertion } from '../../assertions/findings.ts';
import { LogSearch } from '../../assertions/log-search.ts';
import { checkLogPatterns, type LogPatterns } from '../../environment/logs/log-patterns.ts';
import { timeOfOffset } from '../../environment/logs/stamps.ts';
import type { ExperimentRecord } from '../../verdict/results.ts';
import type { RunView } from '../../view/run-view.ts';
import type { RunFolder } from './run-folder.ts';

/**
 * Searches the logs of a stored run for other patterns than the run had. The findings replace those of the run in the
 * view, and the history stays as it is.
 */
export async function searchStoredLogs(
  folder: RunFolder,
  { nodes, laterNodes = [] }: ExperimentRecord,
  patterns: LogPatterns,
  view: RunView,
): Promise<void> {
  checkLogPatterns(patterns);
  const failures: FailedAssertion[] = [];
  // The other logs are those of services that are not nodes, and that of a client program.
  const services = (await folder.logNames()).filter((name) => name !== 'client');
  const source = {
    nodes: () => [...new Set([...nodes, ...laterNodes, ...services])],
    logFile: (node: string) => folder.logFile(node),
    timeOf: (node: string, offset: number) => timeOfOffset(folder.logFile(node), offset),
  };
  const search = new LogSearch(patterns, source, (failure) => failures.push(failure));
  if (isDeepStrictEqual(search.declared, view.end?.assertions?.logs?.declared)) return;
  const logs = await search.finish();
  // Only the failure of a pattern quotes a log.
  const others = view.notes.filter(({ kind, log }) => kind !== 'assertion' || log === undefined);
  view.notes.splice(0, Infinity, ...others, ...failures.map((one) => ({ ...one, time: view.last.time })));
  view.end &&= { ...view.end, assertions: { ...view.end.assertions, logs } };
}
