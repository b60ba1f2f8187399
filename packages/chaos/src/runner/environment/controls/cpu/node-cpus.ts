import { ChaosError, messageOf } from '../../../../errors.ts';
import { runIn, type NodeHost } from '../../shell.ts';
import { readThrottling, type CpuThrottling } from './cgroup.ts';

/** Limits the processor time of nodes. A share of 1 is one whole processor. */
export interface CpuControl {
  /** Why the node cannot be limited; undefined if it can. It must be running. */
  unsupported(node: string): Promise<string | undefined>;
  /** The share of a processor that the node uses, measured over a short interval. */
  usage(node: string): Promise<number>;
  /** Resolves with the share that is in force, which is at least 0.001. */
  limit(node: string, share: number): Promise<number>;
  /** What the kernel counted since {@link CpuControl.limit}. */
  throttling(node: string): Promise<CpuThrottling>;
  lift(node: string): Promise<void>;
}

/** One way to put a node under a CPU quota. */
export interface CpuLimiter {
  /** Rejects with the reason if it cannot be done. */
  check(host: NodeHost): Promise<void>;
  limit(host: NodeHost, share: number): Promise<CpuLimit>;
}

interface CpuLimit {
  /** The cgroup that has the quota. */
  readonly path: string;
  readonly share: number;
  release(): Promise<void>;
}

/** Takes two samples. Each prints the current time, and the nanoseconds for which each thread has run. */
const SAMPLE = `sample() {
  date +%s%N
  for pid; do grep -sH . /proc/"$pid"/task/*/schedstat; done
}
sample "$@"; sleep 0.3; echo; sample "$@"; true`;

export class NodeCpus implements CpuControl {
  readonly #hostOf: (node: string) => NodeHost;
  readonly #limiter: CpuLimiter;
  readonly #limits = new Map<string, { readonly limit: CpuLimit; before?: CpuThrottling }>();

  constructor(hostOf: (node: string) => NodeHost, limiter: CpuLimiter) {
    this.#hostOf = hostOf;
    this.#limiter = limiter;
  }

  async unsupported(node: string): Promise<string | undefined> {
    return await this.#limiter.check(this.#hostOf(node)).then(
      () => undefined,
      (cause: unknown) => `the processor time of ${node} cannot be limited: ${messageOf(cause)}`,
    );
  }

  async usage(node: string): Promise<number> {
    const host = this.#hostOf(node);
    const text = await runIn(host.machine, ['sh', '-c', SAMPLE, 'sh', ...(await host.pids()).map(String)]);
    const [first = '', second = ''] = text.split('\n\n');
    const earlier = threadTimes(first);
    let usedNs = 0;
    for (const [thread, ns] of threadTimes(second)) usedNs += ns - (earlier.get(thread) ?? 0);
    const elapsedNs = Number.parseFloat(second) - Number.parseFloat(first);
    return elapsedNs > 0 ? Math.max(0, usedNs) / elapsedNs : 0;
  }

  async limit(node: string, share: number): Promise<number> {
    if (!(share >= 0 && share <= 1024))
      throw new ChaosError('bad_arguments', `expected a share of a processor such as 0.05, found ${share}`);
    await this.lift(node);
    const host = this.#hostOf(node);
    const limit = await this.#limiter.limit(host, share);
    // Record the limit first, so that it is lifted later even if the counters cannot be read.
    this.#limits.set(node, { limit });
    this.#limits.set(node, { limit, before: await readThrottling(host.machine, limit.path) });
    return limit.share;
  }

  async throttling(node: string): Promise<CpuThrottling> {
    const { limit, before } = this.#limits.get(node) ?? {};
    if (limit === undefined || before === undefined)
      return { periods: 0, throttledPeriods: 0, throttledMs: 0 };
    const now = await readThrottling(this.#hostOf(node).machine, limit.path);
    return {
      periods: now.periods - before.periods,
      throttledPeriods: now.throttledPeriods - before.throttledPeriods,
      throttledMs: now.throttledMs - before.throttledMs,
    };
  }

  async lift(node: string): Promise<void> {
    await this.#limits.get(node)?.limit.release();
    this.#limits.delete(node);
  }

  /** Call it before the nodes are killed: a process needs processor time to end. */
  async stop(): Promise<void> {
    await Promise.allSettled([...this.#limits.keys()].map((node) => this.lift(node)));
  }
}

/**
 * The id of the node's first process. Throws `fault_unsupported` if no process of the node is visible on its machine.
 */
export async function firstPid(host: NodeHost): Promise<number> {
  const [pid] = await host.pids();
  if (pid === undefined) throw new ChaosError('fault_unsupported', `no process of ${host.id} was found`);
  return pid;
}

function threadTimes(sample: string): ReadonlyMap<string, number> {
  return new Map([...sample.matchAll(/^(\S+):(\d+) /gm)].map(([, file = '', ns]) => [file, Number(ns)]));
}
