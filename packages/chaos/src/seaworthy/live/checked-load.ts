import { performance } from 'node:perf_hooks';

import { createChecker, kv, type StreamChecker } from '@seaworthy/porcupine';

import type { Environment } from '../../runner/environment/environment.ts';
import type { OperationSource } from '../../runner/generators/generator.ts';
import { isOfKeys, type HistoryEvent } from '../../runner/history/event.ts';
import { Recorder } from '../../runner/history/recorder.ts';
import { testClientConnector } from '../../runner/run/load/test-client.ts';
import { WorkloadRunner } from '../../runner/run/load/workload-runner.ts';
import { storeSource } from '../../runner/workloads/single-key/store-workload.ts';
import type { Workload } from '../../runner/workloads/workload.ts';
import { workloads } from '../../runner/workloads/workloads.ts';
import { StaleReadClient } from '../system/stale-read-client.ts';

/** A key whose history is not linearizable. */
export interface KeyViolation {
  readonly key: string;
  readonly why: string;
  /** The number of conflicting operations; 0 if the checker could not name them. */
  readonly operations: number;
}

export interface LiveVerdict {
  /** When the verdict was last reset, in milliseconds since 1970; null if never. */
  readonly since: number | null;
  /** The operations since that reset. */
  readonly operations: number;
  /** The keys whose histories are not linearizable. */
  readonly invalid: readonly KeyViolation[];
  /** Operations that cannot be checked until concurrent ones complete. */
  readonly open: number;
  /** Successful operations per second, over the last few seconds. */
  readonly perSecond: number;
  readonly p99Ms: number | null;
}

const WINDOW_MS = 5_000;
const PROCESSES = 12;
const TIMEOUT_MS = 2_000;

/** A continuous client load, with a streaming linearizability checker that follows its history. */
export class CheckedLoad {
  readonly #recorder = new Recorder(null, undefined, null, false);
  readonly #run: WorkloadRunner;
  readonly #seed: number;
  #checker: StreamChecker = createChecker(kv);
  #source: OperationSource;
  /** How often the verdict has been reset, and the time of the last reset (null if there was none). */
  #resets = 0;
  #since: number | null = null;
  /** For each process, when its current operation began and which checker it belongs to. */
  readonly #begun = new Map<number, { readonly at: number; readonly checker: StreamChecker }>();
  /** Whether clients use serializable reads, which may be stale. */
  usesStaleReads = false;
  /** When operations succeeded, and how long they took. */
  #done: { readonly at: number; readonly ms: number }[] = [];

  constructor(seed: number, ratePerSecond: number) {
    this.#seed = seed;
    this.#source = this.#newSource();
    this.#recorder.subscribe((event) => this.#onEvent(event));
    const workload: Workload = {
      ...workloads.kv(),
      generator: {
        start: () => ({
          next: (context) => this.#source.next(context),
          observe: (operation) => this.#source.observe?.(operation),
        }),
      },
      // No final operations: this load never ends, so the keys remembered for final reads would pile up.
      final: [],
    };
    this.#run = new WorkloadRunner({
      groups: [{ workload, processes: PROCESSES, ratePerSecond }],
      connector: testClientConnector(() => new StaleReadClient(() => this.usesStaleReads), TIMEOUT_MS),
      recorder: this.#recorder,
      seed,
    });
  }

  /** Resolves when `end` was aborted and all clients are closed. */
  async run(environment: Environment, end: AbortSignal): Promise<void> {
    await this.#run.open(environment.nodes);
    await this.#run.mainPhase({ stopGenerating: end, abortPending: end });
    await this.#run.close();
  }

  /** Starts a new history with a new checker, on keys that were never written. */
  resetVerdict(): void {
    this.#resets++;
    this.#since = Date.now();
    this.#checker = createChecker(kv);
    this.#source = this.#newSource();
  }

  #newSource(): OperationSource {
    const prefix = this.#resets === 0 ? 'k' : `k${this.#resets}-`;
    return storeSource('kv', { seed: this.#seed + this.#resets, prefix });
  }

  get verdict(): LiveVerdict {
    const { operations, waiting, invalid } = this.#checker.status();
    const now = performance.now();
    this.#done = this.#done.filter(({ at }) => now - at < WINDOW_MS);
    const times = this.#done.map(({ ms }) => ms).sort((a, b) => a - b);
    return {
      since: this.#since,
      operations,
      open: waiting.reduce((sum, { held }) => sum + held, 0),
      invalid: invalid.map(({ key, explanation }) => ({
        key: String(key),
        why: explanation?.sentence ?? 'no order of the operations explains their results',
        operations: explanation?.operations.length ?? 0,
      })),
      perSecond: Math.round((1_000 * times.length) / WINDOW_MS),
      p99Ms: times[Math.floor(times.length * 0.99)] ?? null,
    };
  }

  #onEvent(event: HistoryEvent): void {
    if (event.process === 'nemesis' || isOfKeys(event)) return;
    const now = performance.now();
    if (event.type === 'invoke') this.#begun.set(event.process, { at: now, checker: this.#checker });
    const begun = this.#begun.get(event.process);
    if (begun === undefined) return;
    if (event.type === 'ok') this.#done.push({ at: now, ms: now - begun.at });
    // Operations that began before a reset are not checked.
    if (begun.checker === this.#checker) this.#checker.add(event);
  }
}
