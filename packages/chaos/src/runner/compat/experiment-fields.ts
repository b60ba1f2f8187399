// Reads the fields of an experiment that have an older form, so that the rest of the runner knows only the current one.
// An experiment that is spread from another may have both names of a field; neither is then dropped in silence.
import type { MakeClient } from '../clients/client.ts';
import type { Client } from '../clients/connection.ts';
import { clientConnector, type Connector } from '../clients/connector.ts';
import { warn } from '../../util/unknown-names.ts';
import type { ExtraWorkloadName } from '../workloads/workload-names.ts';
import { testClientConnector } from './test-client.ts';

type FinalCheck = () => Promise<readonly string[]>;

/** The former names of fields of an experiment. */
export interface OlderExperimentFields {
  /** @deprecated Use `extraWorkloads`. */
  readonly besides?: readonly ExtraWorkloadName[];
  /** @deprecated Use `startTimeoutMs`. */
  readonly leaderTimeoutMs?: number;
  /** @deprecated Use `finalCheck`. */
  readonly windUp?: FinalCheck;
}

export function extraWorkloadsOf(experiment: {
  readonly extraWorkloads?: readonly ExtraWorkloadName[];
  readonly besides?: readonly ExtraWorkloadName[];
}): readonly ExtraWorkloadName[] | undefined {
  const { extraWorkloads, besides } = experiment;
  if (extraWorkloads === undefined || besides === undefined) return extraWorkloads ?? besides;
  return [...new Set([...extraWorkloads, ...besides])];
}

export function startTimeoutOf(experiment: {
  readonly startTimeoutMs?: number;
  readonly leaderTimeoutMs?: number;
}): number | undefined {
  const { startTimeoutMs, leaderTimeoutMs = startTimeoutMs } = experiment;
  if (startTimeoutMs !== undefined && leaderTimeoutMs !== startTimeoutMs)
    warn('the experiment has startTimeoutMs and its former name leaderTimeoutMs; the latter is used');
  return leaderTimeoutMs;
}

/** The final checks, each with the name that the experiment gave it, for messages. */
export function finalChecksOf(experiment: {
  readonly finalCheck?: FinalCheck;
  readonly windUp?: FinalCheck;
}): { readonly name: string; readonly run: () => Promise<readonly string[]> | undefined }[] {
  const names = (['finalCheck', 'windUp'] as const).filter((name) => experiment[name] !== undefined);
  return names.map((name) => ({ name, run: () => experiment[name]?.() }));
}

/** The connector for whichever of `client` and `makeClient` the experiment has. */
export function connectorOf(
  { client, makeClient }: { readonly client?: Client; readonly makeClient?: MakeClient },
  timeoutMs: number,
  directory: string,
): Connector {
  return client === undefined
    ? testClientConnector(makeClient as MakeClient, timeoutMs)
    : clientConnector(client, timeoutMs, directory);
}
