import { fileURLToPath } from 'node:url';

import { httpStatus } from '../../../seaworthy/system/status.ts';
import type { NodeAddress } from '../environment.ts';
import type { NodeContext, SystemUnderTest } from '../system.ts';

export const STAND_IN_PROGRAM: string = fileURLToPath(
  new URL('../../../../src/runner/environment/testing/stand-in.test.support.mjs', import.meta.url),
);

/** The flags that {@link STAND_IN_PROGRAM} reads. */
export function standInFlags(context: NodeContext): string[] {
  return [
    ...['--id', context.id, '--clients', context.listenClients, '--peers', context.listenPeers],
    ...['--cluster', [...context.peers].map((entry) => entry.join('=')).join(','), '--data', context.dataDir],
  ];
}

/** A small server whose clocks and links can be watched from outside. */
export function standIn(): SystemUnderTest {
  return {
    name: 'stand-in',
    electionTimeoutMs: 500,
    runtime: 'node',
    command: (context) => ({ argv: [process.execPath, STAND_IN_PROGRAM, ...standInFlags(context)] }),
    status: httpStatus,
  };
}

/** What a stand-in reports in addition to its status. */
export interface StandInStatus {
  /** How many beats of each peer have arrived. */
  readonly heard: Readonly<Record<string, number>>;
  /** How often it was started on its data. */
  readonly boot: number;
  /** Counted by a timer of 100 ms. */
  readonly ticks: number;
}

export async function send({ clientUrl }: NodeAddress): Promise<StandInStatus> {
  const response = await fetch(`${clientUrl}/v1/status`, { signal: AbortSignal.timeout(1000) });
  return (await response.json()) as StandInStatus;
}
