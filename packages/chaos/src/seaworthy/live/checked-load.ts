import { randomBytes } from 'node:crypto';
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
  /** Whether the load has left keys since that reset, because the user may have changed them. */
  readonly wasEdited: boolean;
  /** Successful operations per second, over the last few seconds. */
  readonly perSecond: number;
  readonly p99Ms: number | null;
}

type Findings = Pick<LiveVerdict, 'operations' | 'invalid'>;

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
  #prefix = 'k';
  /** How often the load has moved to new keys. */
  #moves = 0;
  /** The number of the user's edits that are under way. */
  #edits = 0;
  /** What was found on earlier keys since the last reset; null if the load has not moved since then. */
  #earlier: Findings | null = null;
  /** The time of the last reset; null if there was none. */
  #since: number | null = null;
  /** For each process, when its current operation began. */
  readonly #begun = new Map<number, number>();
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
    this.#moveToNewKeys();
    this.#since = Date.now();
    this.#earlier = null;
  }

  /** The beginning of all keys that are being checked. */
  get prefix(): string {
    return this.#prefix;
  }

  /**
   * Suspends the check for a write of the user, which the history lacks and which would look like a violation. The
   * returned function resumes the check on new keys, and keeps the verdict so far.
   */
  beginEdit(): () => void {
    this.#edits++;
    return () => {
      this.#edits--;
      this.#earlier = this.#findings();
      this.#moveToNewKeys();
    };
  }

  #moveToNewKeys(): void {
    this.#moves++;
    // The prefix is random, so that the user cannot have written these keys in advance.
    this.#prefix = `k${randomBytes(3).toString('hex')}-`;
    this.#checker = createChecker(kv);
    this.#source = this.#newSource();
  }

  #newSource(): OperationSource {
    return storeSource('kv', { seed: this.#seed + this.#moves, prefix: this.#prefix });
  }

  #findings(): Findings {
    const { operations, invalid } = this.#checker.status();
    const found = invalid.map(({ key, explanation }) => ({
      key: String(key),
      why: explanation?.sentence ?? 'no order of the operations explains their results',
      operations: explanation?.operations.length ?? 0,
    }));
    return {
      operations: (this.#earlier?.operations ?? 0) + operations,
      invalid: [...(this.#earlier?.invalid ?? []), ...found],
    };
  }

  get verdict(): LiveVerdict {
    const { waiting } = this.#checker.status();
    const now = performance.now();
    this.#done = this.#done.filter(({ at }) => now - at < WINDOW_MS);
    const times = this.#done.map(({ ms }) => ms).sort((a, b) => a - b);
    return {
      since: this.#since,
      ...this.#findings(),
      wasEdited: this.#earlier !== null,
      open: waiting.reduce((sum, { held }) => sum + held, 0),
      perSecond: Math.round((1_000 * times.length) / WINDOW_MS),
      p99Ms: times[Math.floor(times.length * 0.99)] ?? null,
    };
  }

  #onEvent(event: HistoryEvent): void {
    if (event.process === 'nemesis' || isOfKeys(event)) return;
    const now = performance.now();
    if (event.type === 'invoke') this.#begun.set(event.process, now);
    const begun = this.#begun.get(event.process);
    if (begun === undefined) return;
    if (event.type === 'ok') this.#done.push({ at: now, ms: now - begun });
    if (this.#edits === 0 && event.key.startsWith(this.#prefix)) this.#checker.add(event);
  }
}
