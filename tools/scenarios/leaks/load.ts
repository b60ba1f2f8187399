// The client process of the leak test. It runs as many rounds as its parent asks for, and keeps its clients connected
// between those requests.
import { withDeadline } from '@seaworthy/test-support';

import type { Api, Target } from '../clients/client.ts';
import { operatorRound } from './operator.ts';
import { Worker } from './worker.ts';

export interface LoadPlan {
  readonly apis: readonly Api[];
  readonly targets: readonly Target[];
}

/** The load ends when either limit is reached. */
export interface LoadOrder {
  readonly rounds?: number;
  readonly ms?: number;
}

export interface LoadResult {
  /** The number of rounds that were run through each API. */
  readonly rounds: number;
  readonly failures: number;
  readonly firstFailure: string | null;
}

const WORKERS_PER_NODE = 2;
const OPERATOR_EVERY = 10;

const { apis, targets } = JSON.parse(process.argv[2] ?? '') as LoadPlan;
const lanes = Array.from({ length: WORKERS_PER_NODE * targets.length }, (_, number) => {
  const target = targets[number % targets.length] as Target;
  return { target, workers: apis.map((api) => new Worker(api, target, number)) };
});

process.on('message', ({ load }: { load?: LoadOrder }) => {
  if (load !== undefined) void run(load).then((result) => process.send?.({ load: result }));
});

async function run({ rounds: most = Infinity, ms = Infinity }: LoadOrder): Promise<LoadResult> {
  const endsAt = performance.now() + ms;
  let [rounds, failures] = [0, 0];
  let firstFailure: string | null = null;
  const count = (error: unknown): void => {
    failures++;
    firstFailure ??= String(error instanceof Error ? (error.cause ?? error) : error);
  };
  await Promise.all(
    lanes.map(async ({ target, workers }) => {
      while (rounds < most && performance.now() < endsAt) {
        if (rounds++ % OPERATOR_EVERY === 0)
          await withDeadline("an operator's round", operatorRound(target)).catch(count);
        for (const worker of workers) await worker.round().catch(count);
      }
    }),
  );
  return { rounds, failures, firstFailure };
}
