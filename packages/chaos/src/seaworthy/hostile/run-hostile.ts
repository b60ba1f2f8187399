import { Histogram } from '@seaworthy/client/internal';
import { createClient } from '@seaworthy/client';
import { systemClock } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';

import { ChaosError } from '../../errors.ts';
import { nameOfMember } from '../system/member-name.ts';
import { seaworthyMembers } from '../system/members.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { poll } from '../../util/retry.ts';
import { BaselineClient, type Interval } from './baseline-client.ts';
import { HealthProbe, mergeHealth } from './health-probe.ts';
import type { ServerPorts } from './kind.ts';
import type { KindName } from './kinds/index.ts';
import type { HostilePlan } from './plan.ts';
import { readProcessors, shareOfOthers, type ProcessorTimes } from './processors.ts';
import type { LatencyStats, HostileResults, ServerResult, StepResult, Latencies } from './results.ts';
import {
  resourceUsageOf,
  isReady,
  readLog,
  leaderSeenBy,
  type ResourceUsage,
  type CurrentLeader,
} from './server-probes.ts';
import { ServerGroup, type Server } from './servers.ts';
import { spawnClients } from './spawn-clients.ts';

const BASELINE_RATE = 100;
/** How long servers get ordinary load first, so that JIT warm-up does not distort the measurements. */
const WARM_UP_MS = 2_000;
const SETTLING_MS = 500;
const LEADER_MS = 30_000;
const POLL_MS = 100;
const RESPONSE_TIMEOUT_MS = 5_000;
/** Servers release memory only after being idle for a while. */
const COOL_DOWN_MS = 7_000;
const LEAST_STEP_MS = 2_000;

export interface HostileOptions {
  readonly plan: HostilePlan;
  readonly seed: number;
  /** An empty directory; the logs of the servers stay in it. */
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly onBaseline: (stats: LatencyStats) => void;
  readonly onStep: (step: StepResult) => void;
}

/**
 * Overload test: starts servers, runs misbehaving clients against them one kind after the other, and measures
 * a well-behaved client meanwhile. No process outlives the call.
 */
export async function runHostile(options: HostileOptions): Promise<HostileResults> {
  const group = await ServerGroup.start(options.directory);
  try {
    return await new HostileRun(group, options).perform();
  } finally {
    await group.stop();
  }
}

class HostileRun {
  readonly #servers: readonly Server[];
  readonly #options: HostileOptions;
  readonly #random: SeededRandom;
  readonly #underLoad = new Histogram();
  readonly #probes: readonly HealthProbe[];
  /** The CPU time of the client processes that have finished. */
  #clientsCpuMs = 0;
  readonly #startedAt = performance.now();

  constructor(group: ServerGroup, options: HostileOptions) {
    this.#servers = group.servers;
    this.#probes = group.servers.map((server) => new HealthProbe(server));
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
  }

  async perform(): Promise<HostileResults> {
    const { plan, seed, signal, onBaseline, onStep } = this.#options;
    const reign = await this.#awaitLeader(LEADER_MS);
    if (reign === null)
      throw new ChaosError('no_leader', `no leader was elected within ${LEADER_MS / 1000} s`);
    const client = createClient({
      endpoints: this.#servers.map(({ clientUrl }) => clientUrl),
      discover: false,
    });
    const baseline = new BaselineClient(client, systemClock, this.#random, BASELINE_RATE);
    const end = new AbortController();
    const probing = Promise.all(this.#probes.map((probe) => probe.run(end.signal)));
    try {
      await this.#warmUp();
      baseline.start();
      await pauseFor(SETTLING_MS, signal);
      await baseline.takeInterval();
      const begin = await this.#processors();
      await pauseFor(plan.aloneMs, signal);
      const { waits } = await baseline.takeInterval();
      const stepsBegin = await this.#processors();
      const alone = { waits: latenciesOf(waits), others: shareOfOthers(begin, stepsBegin) };
      onBaseline(alone);
      const before = await this.#resourceUsage();
      const steps: StepResult[] = [];
      let aroundMs = 0;
      for (const kinds of plan.steps) {
        const since = performance.now();
        const restMs = this.#startedAt + plan.stepsEndMs - since;
        // On a slow computer, starting and ending the client processes takes part of each step's time.
        const forMs = Math.max(LEAST_STEP_MS, restMs / (plan.steps.length - steps.length) - aroundMs);
        const step = await this.#runStep(kinds, forMs, baseline);
        if (signal.aborted) break;
        steps.push(step);
        aroundMs = performance.now() - since - forMs;
        onStep(step);
      }
      const others = shareOfOthers(stepsBegin, await this.#processors());
      await pauseFor(COOL_DOWN_MS, signal);
      baseline.stop();
      await baseline.takeInterval();
      const after = await this.#resourceUsage();
      const lost = signal.aborted ? [] : await baseline.readBack();
      const equal = signal.aborted || (await this.#haveConverged());
      const servers = await Promise.all(
        this.#servers.map((server, position) =>
          examine(server, before[position] ?? null, after[position] ?? null),
        ),
      );
      const { written } = baseline;
      const beside = { waits: latenciesOf(this.#underLoad), others };
      return {
        seed,
        alone,
        reign,
        steps,
        beside,
        servers,
        written,
        lost,
        equal,
        interrupted: signal.aborted,
      };
    } finally {
      baseline.stop();
      end.abort();
      await probing;
      await client.close();
    }
  }

  async #warmUp(): Promise<void> {
    const { seed, signal } = this.#options;
    const [leader, ...followers] = await this.#leaderFirst();
    await spawnClients({ kind: 'hot-key', leader, followers, seed, forMs: WARM_UP_MS }, signal);
  }

  async #runStep(kinds: readonly KindName[], forMs: number, baseline: BaselineClient): Promise<StepResult> {
    const { signal } = this.#options;
    const [first, ...followers] = await this.#leaderFirst();
    const begin = await this.#processors();
    const answers = kinds.map(async (name) => {
      const seed = this.#random.uint32();
      const answer = await spawnClients({ kind: name, leader: first, followers, seed, forMs }, signal);
      return { name, answer };
    });
    const result = await Promise.all(answers);
    for (const { answer } of result) this.#clientsCpuMs += 'cpuMs' in answer ? answer.cpuMs : 0;
    const { waits, troubles }: Interval = await baseline.takeInterval();
    this.#underLoad.merge(waits);
    const stats = { waits: latenciesOf(waits), others: shareOfOthers(begin, await this.#processors()) };
    const health = mergeHealth(this.#probes.map((probe) => probe.take()));
    const reign = await this.#awaitLeader(RESPONSE_TIMEOUT_MS);
    return { kinds: result, polite: stats, troubles, health, reign };
  }

  async #leaderFirst(): Promise<[ServerPorts, ...ServerPorts[]]> {
    const leader = (await this.#leaderTerm())?.leader;
    const [first, ...followers] = [...this.#servers]
      .sort((a, b) => Number(b.id === leader) - Number(a.id === leader))
      .map(({ ports }) => ports);
    if (first === undefined) throw new RangeError('expected servers, found none');
    return [first, ...followers];
  }

  /** The leader of the highest term that a responding server reports. */
  async #leaderTerm(): Promise<CurrentLeader | null> {
    const reported = await Promise.all(this.#servers.map((server) => leaderSeenBy(server).catch(() => null)));
    const known = reported.filter((leaderTerm) => leaderTerm !== null).sort((a, b) => b.term - a.term);
    return known[0] === undefined ? null : { ...known[0], leader: nameOfMember(known[0].leader) };
  }

  async #awaitLeader(withinMs: number): Promise<CurrentLeader | null> {
    const limits = { timeoutMs: withinMs, intervalMs: POLL_MS, signal: this.#options.signal };
    return (await poll(async () => (await this.#leaderTerm()) ?? undefined, limits)) ?? null;
  }

  async #processors(): Promise<ProcessorTimes> {
    const pids = this.#servers.map(({ process: { pid } }) => pid).filter((pid) => pid !== undefined);
    return await readProcessors(pids, this.#clientsCpuMs);
  }

  async #resourceUsage(): Promise<(ResourceUsage | null)[]> {
    return await Promise.all(this.#servers.map(resourceUsageOf));
  }

  /** Whether all servers reach the same state. The comparison is repeated, because followers may lag for a moment. */
  async #haveConverged(): Promise<boolean> {
    const areEqual = async (): Promise<boolean> => {
      const digests = this.#servers.map(({ clientUrl }) =>
        seaworthyMembers.digest(clientUrl, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)).catch(() => null),
      );
      const states = (await Promise.all(digests)).map((digest) => `${digest?.applied}:${digest?.hash}`);
      return new Set(states).size === 1 && states[0] !== 'undefined:undefined';
    };
    return (await poll(areEqual, { timeoutMs: RESPONSE_TIMEOUT_MS, intervalMs: POLL_MS })) ?? false;
  }
}

async function examine(
  server: Server,
  before: ResourceUsage | null,
  after: ResourceUsage | null,
): Promise<ServerResult> {
  const { id, process } = server;
  const ended = process.running ? null : `exit code ${process.exitCode ?? 'unknown (killed by a signal)'}`;
  const ready = await isReady(server).catch(() => false);
  return { id, ended, ready, before, after, log: await readLog(server) };
}

function latenciesOf(waits: Histogram): Latencies {
  return {
    requests: waits.count,
    medianMs: waits.percentile(50),
    p99Ms: waits.percentile(99),
    longestMs: waits.max,
  };
}
