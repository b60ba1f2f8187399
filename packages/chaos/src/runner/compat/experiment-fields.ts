// Reads the fields of an experiment that have an older form, so that the rest of the runner knows only the current one.
import type { MakeClient } from '../clients/client.ts';
import type { Client } from '../clients/connection.ts';
import { clientConnector, type Connector } from '../clients/connector.ts';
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
  return experiment.extraWorkloads ?? experiment.besides;
}

export function startTimeoutOf(experiment: {
  readonly startTimeoutMs?: number;
  readonly leaderTimeoutMs?: number;
}): number | undefined {
  return experiment.startTimeoutMs ?? experiment.leaderTimeoutMs;
}

/** The final check, with the name that the experiment gave it, for messages. */
export function finalCheckOf(experiment: {
  readonly finalCheck?: FinalCheck;
  readonly windUp?: FinalCheck;
}): {
  readonly name: string;
  readonly run: () => Promise<readonly string[]> | undefined;
} {
  const name = experiment.finalCheck === undefined ? 'windUp' : 'finalCheck';
  return { name, run: () => experiment[name]?.() };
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
