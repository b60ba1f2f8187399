import type { Client } from '@seaworthy/client';

import type { Host } from '../features/host.ts';
import type { RunContext } from '../features/run-context.ts';
import type { SlowClients } from '../plan.ts';
import type { Outages } from './outages.ts';
import type { SlowClientProperty } from './properties.ts';

/** A client with default options on its own computer, together with the parts of the run that its workload needs. */
export interface SlowClient {
  readonly name: string;
  readonly client: Client;
  readonly host: Host;
  readonly settings: SlowClients;
  readonly outages: Outages;
  readonly run: Omit<RunContext, 'violate'> & {
    violate(property: SlowClientProperty, message: string): void;
  };
}

/** Reports the failure of `what` as a violation, unless an outage since `sinceMs` explains it. */
export function judgeFailure(
  { name, host, outages, run }: SlowClient,
  what: string,
  sinceMs: number,
  error: unknown,
): void {
  const failure = `${name}: ${what} failed with ${String(error)}`;
  if (outages.overlap(sinceMs, host.nowMs)) run.note(failure);
  else run.violate('call-succeeds', `${failure}, although its link and the cluster were working`);
}
