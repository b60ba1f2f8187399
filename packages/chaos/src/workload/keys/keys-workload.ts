import type { KeysCompletion } from '../../clients/client.ts';
import type { KeysInvocation } from '../../history/recorder.ts';
import { ProcessRandoms } from '../process-randoms.ts';
import type { KeysWorkloadName } from '../workload.ts';
import type { KeysPart, Shared } from './keys-generator.ts';
import { LeasePart } from './lease-generator.ts';
import { LockPart } from './lock-generator.ts';
import { TxnPart, type TxnOptions } from './txn-generator.ts';
import { WatchPart } from './watch-generator.ts';

export interface KeysWorkloadOptions extends Partial<TxnOptions> {
  readonly seed: number;
  /** What each process does, from `first` on. The very first watches all keys, which tells the others' changes. */
  readonly roles: readonly KeysWorkloadName[];
  readonly first: number;
}

/** Processes that use ordered keys together. */
export class KeysWorkload {
  readonly #randoms: ProcessRandoms;
  readonly #parts: ReadonlyMap<number, KeysPart>;
  readonly #leases: LeasePart;
  readonly #first: number;
  readonly #shared: Shared = { revision: 0, witnessed: 0, tokens: 0 };

  constructor({ seed, roles, first, keys = 6, bulk = 0, compaction = 0 }: KeysWorkloadOptions) {
    this.#randoms = new ProcessRandoms(seed ^ 0x6b65);
    const shared = this.#shared;
    this.#leases = new LeasePart(shared);
    this.#first = first;
    const parts: Readonly<Record<KeysWorkloadName, KeysPart>> = {
      txn: new TxnPart(shared, { keys, bulk, compaction }),
      watch: new WatchPart(shared, first),
      lease: this.#leases,
      lock: new LockPart(),
    };
    this.#parts = new Map(roles.map((role, place) => [first + place, parts[place === 0 ? 'watch' : role]]));
  }

  next(process: number): KeysInvocation {
    return this.#partOf(process).next(process, this.#randoms.of(process));
  }

  observe(process: number, invocation: KeysInvocation, completion: KeysCompletion): void {
    const { answer } = completion;
    const revision =
      answer?.did === 'txn' ? answer.revision : answer?.did === 'lock' ? answer.token : undefined;
    this.#shared.revision = Math.max(this.#shared.revision, revision ?? 0);
    // Whoever watches everything also looks whether leases have ended.
    const part = invocation.f === 'range' && process === this.#first ? this.#leases : this.#partOf(process);
    part.observe(process, invocation, completion);
  }

  /** What a process still has to do when everything is repaired; null if nothing. */
  last(process: number): KeysInvocation | null {
    return (process === this.#first ? this.#leases.last() : null) ?? this.#partOf(process).last(process);
  }

  #partOf(process: number): KeysPart {
    const part = this.#parts.get(process);
    if (part === undefined) throw new RangeError(`process ${process} uses no ordered keys`);
    return part;
  }
}
