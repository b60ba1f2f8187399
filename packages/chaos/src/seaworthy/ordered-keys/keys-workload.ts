import type { KeysCompletion } from '../../runner/clients/client.ts';
import type { KeysInvocation } from '../../runner/history/recorder.ts';
import { ProcessRandoms } from '../../runner/generators/process-randoms.ts';
import type { OrderedKeysWorkloadName } from '../../runner/workloads/workload.ts';
import type { KeysGenerator, SharedState } from './keys-generator.ts';
import { LeaseGenerator } from './lease-generator.ts';
import { LockGenerator } from './lock-generator.ts';
import { TxnGenerator, type TxnOptions } from './txn-generator.ts';
import { WatchGenerator } from './watch-generator.ts';

export interface KeysWorkloadOptions extends Partial<TxnOptions> {
  readonly seed: number;
  /**
   * The workload of each process, starting with process number `first`. That first process watches all keys, and its
   * events form the change log.
   */
  readonly roles: readonly OrderedKeysWorkloadName[];
  readonly first: number;
}

/** Processes that use ordered keys together. */
export class KeysWorkload {
  readonly #randoms: ProcessRandoms;
  readonly #generators: ReadonlyMap<number, KeysGenerator>;
  readonly #leases: LeaseGenerator;
  readonly #first: number;
  readonly #shared: SharedState = { revision: 0, watchedThrough: 0, tokens: 0 };

  constructor({ seed, roles, first, keys = 6, bulk = 0, compaction = 0 }: KeysWorkloadOptions) {
    this.#randoms = new ProcessRandoms(seed ^ 0x6b65);
    const shared = this.#shared;
    this.#leases = new LeaseGenerator(shared);
    this.#first = first;
    const parts: Readonly<Record<OrderedKeysWorkloadName, KeysGenerator>> = {
      txn: new TxnGenerator(shared, { keys, bulk, compaction }),
      watch: new WatchGenerator(shared, first),
      lease: this.#leases,
      lock: new LockGenerator(),
    };
    this.#generators = new Map(
      roles.map((role, position) => [first + position, parts[position === 0 ? 'watch' : role]]),
    );
  }

  next(process: number): KeysInvocation {
    return this.#generatorOf(process).next(process, this.#randoms.of(process));
  }

  observe(process: number, invocation: KeysInvocation, completion: KeysCompletion): void {
    const { answer } = completion;
    const revision =
      answer?.did === 'txn' ? answer.revision : answer?.did === 'lock' ? answer.token : undefined;
    this.#shared.revision = Math.max(this.#shared.revision, revision ?? 0);
    // The process that watches all keys also checks that leases have expired.
    const part =
      invocation.f === 'range' && process === this.#first ? this.#leases : this.#generatorOf(process);
    part.observe(process, invocation, completion);
  }

  /** The next final operation of a process, after all faults are healed; null if there is none. */
  last(process: number): KeysInvocation | null {
    return (process === this.#first ? this.#leases.last() : null) ?? this.#generatorOf(process).last(process);
  }

  #generatorOf(process: number): KeysGenerator {
    const part = this.#generators.get(process);
    if (part === undefined) throw new RangeError(`process ${process} uses no ordered keys`);
    return part;
  }
}
