import { createWriteStream } from 'node:fs';
import { Agent } from 'node:http';
import { join } from 'node:path';

import { systemClock, type Clock } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';

import { poll } from '../../util/retry.ts';
import { Host } from '../simulation/features/host.ts';
import type { RunContext } from '../simulation/features/run-context.ts';
import { Scenario } from '../simulation/features/scenario.ts';
import type { Exercised, FeatureEvent, Features } from '../simulation/plan.ts';
import { nothingExercised } from '../simulation/tally.ts';
import type { Violation } from '../../simulator/engine/plan.ts';
import { Balancer } from '../operators/balancer.ts';
import { ProcessCluster } from './process-cluster.ts';

const ELECTION_TIMEOUT_MS = 1_000;
const POLL_MS = 100;

export interface FeaturesOptions {
  readonly seed: number;
  /** The directory for the servers' data and logs, and for the clients' trace. */
  readonly directory: string;
  readonly signal: AbortSignal;
  /** Called with the trace line of each operator event. */
  readonly onEvent: (line: string) => void;
}

export interface FeaturesResult {
  readonly violation: Violation | null;
  readonly exercised: Exercised;
}

/** Every run has all kinds of events; the seed decides whether restores or recoveries come first, and on which nodes. */
function chooseEvents(random: SeededRandom): {
  readonly events: readonly FeatureEvent[];
  readonly endMs: number;
} {
  let endMs = 6_000;
  const reserve = (ms: number): number => (endMs += ms) - ms;
  const events: FeatureEvent[] = [
    { type: 'backup', atMs: reserve(2_000) },
    { type: 'delete-locks', atMs: reserve(2_000), share: 1 },
    { type: 'revoke', atMs: reserve(3_000) },
    { type: 'grant', atMs: reserve(1_000) },
  ];
  for (const type of random.chance(0.5)
    ? (['restore', 'recover'] as const)
    : (['recover', 'restore'] as const)) {
    const node = 1 + random.below(3);
    for (const isRepeated of [false, true]) {
      const event = { atMs: reserve(10_000), forMs: 0, node };
      events.push(type === 'restore' ? { type, ...event } : { type, ...event, isRepeated });
    }
    events.push({ type: 'delete-locks', atMs: reserve(2_000), share: 1 });
  }
  return { events, endMs };
}

/**
 * Runs the simulator's feature scenario, with the same clients and checks, against real processes behind a load
 * balancer.
 */
export async function runFeatures({
  seed,
  directory,
  signal,
  onEvent,
}: FeaturesOptions): Promise<FeaturesResult> {
  const random = new SeededRandom(seed);
  const { events, endMs } = chooseEvents(random);
  const features: Features = {
    nativeClients: 3,
    etcdClients: 2,
    endpoints: 'balancer',
    hasAccessControl: true,
    events,
  };
  const beganAt = performance.now();
  const nowMs = (): number => performance.now() - beganAt;
  const trace = createWriteStream(join(directory, 'trace.log'));
  let violation: Violation | null = null;
  let isOver = false;
  const run: RunContext = {
    plan: { durationMs: endMs, electionTimeoutMs: ELECTION_TIMEOUT_MS, keys: 10 },
    exercised: nothingExercised(),
    note: (line) => {
      if (isOver) return;
      trace.write(`${nowMs().toFixed(3)} ${line}\n`);
      if (line.startsWith('event ')) onEvent(line);
    },
    violate: (property, message) => {
      if (!isOver) violation ??= { property, message, atMs: nowMs() };
    },
  };
  const waitFor = async (limitMs: number, condition: () => boolean): Promise<boolean> => {
    const isSettled = (): boolean => violation !== null || condition();
    if (!(await poll(isSettled, { timeoutMs: limitMs, intervalMs: POLL_MS, signal })))
      signal.throwIfAborted();
    return condition();
  };
  const cluster = await ProcessCluster.create(run, directory);
  const balancer = await Balancer.open(cluster.clientUrls);
  const timers = new AbortController();
  const host = new Host(run, { clock: clockUntil(timers.signal), nowMs, random, agent: new Agent() });
  try {
    await cluster.start();
    const { address } = balancer;
    const scenario = new Scenario({
      run,
      host,
      features,
      hasKeeper: true,
      addresses: [address],
      makeRebuilder: (token, onNewCluster) => cluster.rebuilder(address, token, onNewCluster),
    });
    scenario.start();
    await waitFor(endMs, () => false);
    await scenario.finish(waitFor);
    return { violation, exercised: { ...run.exercised } };
  } finally {
    isOver = true;
    timers.abort();
    host.close();
    balancer.close();
    await cluster.stop();
    await new Promise((resolve) => trace.end(resolve));
  }
}

/** A real clock whose timers are cancelled when `signal` aborts. The clients' loops then stop at their next wait. */
function clockUntil(signal: AbortSignal): Clock {
  const open = new Set<() => void>();
  signal.addEventListener('abort', () => open.forEach((cancel) => cancel()));
  return {
    monotonicNow: () => systemClock.monotonicNow(),
    wallNow: () => systemClock.wallNow(),
    defer: (run) => systemClock.defer(run),
    schedule: (delayMs, run) => {
      if (signal.aborted) return () => undefined;
      const cancel = systemClock.schedule(Math.max(0, delayMs), () => {
        open.delete(cancel);
        run();
      });
      open.add(cancel);
      return () => {
        open.delete(cancel);
        cancel();
      };
    },
  };
}
