import { Histogram } from '@seaworthy/client/bench';
import { createClient } from '@seaworthy/client';
import { systemClock } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';

import { ChaosError } from '../../errors.ts';
import { nameOfMember } from '../../systems/seaworthy/member-name.ts';
import { seaworthyMembers } from '../../systems/seaworthy/members.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { PoliteClient, type Stretch } from './baseline-client.ts';
import { HealthProbe, mergeHealth } from './health-probe.ts';
import type { ServerPorts } from './kind.ts';
import type { KindName } from './kinds/index.ts';
import type { HostilePlan } from './plan.ts';
import { readProcessors, shareOfOthers, type ProcessorTimes } from './processors.ts';
import type { Fare, HostileResults, ServerResult, StepResult, Waits } from './results.ts';
import { footprintOf, isReady, readLog, reignAt, type Footprint, type Reign } from './server-probes.ts';
import { ServerGroup, type Server } from './servers.ts';
import { sendCrowd } from './spawn-clients.ts';

const POLITE_RATE = 100;
/** So long do servers have ordinary work first: later they shall not be slow because their code has not been compiled yet. */
const WARM_UP_MS = 2_000;
const SETTLING_MS = 500;
const LEADER_MS = 30_000;
const LOOK_MS = 100;
const ANSWER_MS = 5_000;
/** Memory is given back once it has been quiet for a while. */
const REST_MS = 7_000;
const LEAST_STEP_MS = 2_000;

export interface HostileOptions {
  readonly plan: HostilePlan;
  readonly seed: number;
  /** An empty directory; the logs of the servers stay in it. */
  readonly directory: string;
  readonly signal: AbortSignal;
  readonly onAlone: (fare: Fare) => void;
  readonly onStep: (step: StepResult) => void;
}

/** Starts servers, lets careless clients loose on them one kind after the other, and measures. All processes end with it. */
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
  readonly #beside = new Histogram();
  readonly #probes: readonly HealthProbe[];
  /** What the crowds took that are over. */
  #crowdsMs = 0;
  readonly #startedAt = performance.now();

  constructor(group: ServerGroup, options: HostileOptions) {
    this.#servers = group.servers;
    this.#probes = group.servers.map((server) => new HealthProbe(server));
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
  }

  async perform(): Promise<HostileResults> {
    const { plan, seed, signal, onAlone, onStep } = this.#options;
    const reign = await this.#awaitReign(LEADER_MS);
    if (reign === null) throw new ChaosError('no_leader', `no server led within ${LEADER_MS / 1000} s`);
    const client = createClient({
      endpoints: this.#servers.map(({ clientUrl }) => clientUrl),
      discover: false,
    });
    const polite = new PoliteClient(client, systemClock, this.#random, POLITE_RATE);
    const end = new AbortController();
    const probing = Promise.all(this.#probes.map((probe) => probe.run(end.signal)));
    try {
      await this.#warmUp();
      polite.start();
      await pauseFor(SETTLING_MS, signal);
      await polite.turnOver();
      const begin = await this.#processors();
      await pauseFor(plan.aloneMs, signal);
      const { waits } = await polite.turnOver();
      const stepsBegin = await this.#processors();
      const alone = { waits: waitsOf(waits), others: shareOfOthers(begin, stepsBegin) };
      onAlone(alone);
      const before = await this.#footprints();
      const steps: StepResult[] = [];
      let aroundMs = 0;
      for (const kinds of plan.steps) {
        const since = performance.now();
        const restMs = this.#startedAt + plan.stepsEndMs - since;
        // Where the computer is slow, processes take long to start and to end, and have less time in between.
        const forMs = Math.max(LEAST_STEP_MS, restMs / (plan.steps.length - steps.length) - aroundMs);
        const step = await this.#take(kinds, forMs, polite);
        if (signal.aborted) break;
        steps.push(step);
        aroundMs = performance.now() - since - forMs;
        onStep(step);
      }
      const others = shareOfOthers(stepsBegin, await this.#processors());
      await pauseFor(REST_MS, signal);
      polite.stop();
      await polite.turnOver();
      const after = await this.#footprints();
      const lost = signal.aborted ? [] : await polite.readBack();
      const equal = signal.aborted || (await this.#holdTheSame());
      const servers = await Promise.all(
        this.#servers.map((server, place) => examine(server, before[place] ?? null, after[place] ?? null)),
      );
      const { written } = polite;
      const beside = { waits: waitsOf(this.#beside), others };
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
      polite.stop();
      end.abort();
      await probing;
      await client.close();
    }
  }

  async #warmUp(): Promise<void> {
    const { seed, signal } = this.#options;
    const [leader, ...followers] = await this.#leaderFirst();
    await sendCrowd({ kind: 'hot-key', leader, followers, seed, forMs: WARM_UP_MS }, signal);
  }

  async #take(kinds: readonly KindName[], forMs: number, polite: PoliteClient): Promise<StepResult> {
    const { signal } = this.#options;
    const [first, ...followers] = await this.#leaderFirst();
    const begin = await this.#processors();
    const answers = kinds.map(async (name) => {
      const seed = this.#random.uint32();
      const answer = await sendCrowd({ kind: name, leader: first, followers, seed, forMs }, signal);
      return { name, answer };
    });
    const result = await Promise.all(answers);
    for (const { answer } of result) this.#crowdsMs += 'cpuMs' in answer ? answer.cpuMs : 0;
    const { waits, troubles }: Stretch = await polite.turnOver();
    this.#beside.merge(waits);
    const fare = { waits: waitsOf(waits), others: shareOfOthers(begin, await this.#processors()) };
    const health = mergeHealth(this.#probes.map((probe) => probe.take()));
    const reign = await this.#awaitReign(ANSWER_MS);
    return { kinds: result, polite: fare, troubles, health, reign };
  }

  async #leaderFirst(): Promise<[ServerPorts, ...ServerPorts[]]> {
    const leader = (await this.#reign())?.leader;
    const [first, ...followers] = [...this.#servers]
      .sort((a, b) => Number(b.id === leader) - Number(a.id === leader))
      .map(({ ports }) => ports);
    if (first === undefined) throw new RangeError('expected servers, found none');
    return [first, ...followers];
  }

  /** What those say that answer: the latest term. */
  async #reign(): Promise<Reign | null> {
    const told = await Promise.all(this.#servers.map((server) => reignAt(server).catch(() => null)));
    const known = told.filter((reign) => reign !== null).sort((a, b) => b.term - a.term);
    return known[0] === undefined ? null : { ...known[0], leader: nameOfMember(known[0].leader) };
  }

  async #awaitReign(withinMs: number): Promise<Reign | null> {
    const end = performance.now() + withinMs;
    for (;;) {
      const reign = await this.#reign();
      if (reign !== null || performance.now() > end || this.#options.signal.aborted) return reign;
      await pauseFor(LOOK_MS, this.#options.signal);
    }
  }

  async #processors(): Promise<ProcessorTimes> {
    const pids = this.#servers.map(({ process: { pid } }) => pid).filter((pid) => pid !== undefined);
    return await readProcessors(pids, this.#crowdsMs);
  }

  async #footprints(): Promise<(Footprint | null)[]> {
    return await Promise.all(this.#servers.map(footprintOf));
  }

  /** Followers may be a moment behind. */
  async #holdTheSame(): Promise<boolean> {
    const end = performance.now() + ANSWER_MS;
    while (performance.now() < end) {
      const digests = this.#servers.map(({ clientUrl }) =>
        seaworthyMembers.digest(clientUrl, AbortSignal.timeout(ANSWER_MS)).catch(() => null),
      );
      const states = (await Promise.all(digests)).map((digest) => `${digest?.applied}:${digest?.hash}`);
      if (new Set(states).size === 1 && states[0] !== 'undefined:undefined') return true;
      await pauseFor(LOOK_MS, this.#options.signal);
    }
    return false;
  }
}

async function examine(
  server: Server,
  before: Footprint | null,
  after: Footprint | null,
): Promise<ServerResult> {
  const { id, process } = server;
  const ended = process.running ? null : `exit code ${process.exitCode ?? 'unknown, by a signal'}`;
  const ready = await isReady(server).catch(() => false);
  return { id, ended, ready, before, after, log: await readLog(server) };
}

function waitsOf(waits: Histogram): Waits {
  return {
    requests: waits.count,
    medianMs: waits.percentile(50),
    p99Ms: waits.percentile(99),
    longestMs: waits.max,
  };
}
