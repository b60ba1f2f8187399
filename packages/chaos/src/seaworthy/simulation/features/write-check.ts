import type { Outcome } from '@seaworthy/client';

import type { MonotonicIdCheck } from './monotonic-id-check.ts';
import type { Violate } from './properties.ts';
import type { Change, Reading } from './store-client.ts';

/** One put. No other put writes the same value. */
export interface Write {
  readonly key: string;
  readonly value: string;
  readonly beganMs: number;
  /** The highest revision that was known when the put began. */
  readonly floor: number;
  /** Null until a client has seen the write take effect. */
  revision: number | null;
  /**
   * The revision that an acknowledgement or a watch reported for the write. It is kept separately, because a recovery
   * changes only the revision that reads return.
   */
  announced: number | null;
  /** How many clusters had been replaced when the write was last observed. */
  cluster: number;
  /** Whether the write failed with an error which guarantees that it has not taken effect, and never will. */
  isDenied: boolean;
}

/** Checks that acknowledgements, reads and watch events agree about each write. */
export class WriteCheck {
  readonly #revisions: MonotonicIdCheck;
  readonly #violate: Violate;
  readonly #byValue = new Map<string, Write>();
  /** For each key, the latest change that the current cluster is known to hold. */
  #latest = new Map<string, Change>();
  #cluster = 0;

  constructor(revisions: MonotonicIdCheck, violate: Violate) {
    this.#revisions = revisions;
    this.#violate = violate;
  }

  begin(client: string, key: string, nowMs: number): Write {
    const value = `${client}#${this.#byValue.size}`;
    const floor = this.#revisions.highest;
    const write: Write = {
      key,
      value,
      beganMs: nowMs,
      floor,
      revision: null,
      announced: null,
      cluster: 0,
      isDenied: false,
    };
    this.#byValue.set(value, write);
    return write;
  }

  /** `isOfPresentCluster`: whether the write began after the latest restore or recovery. */
  acknowledged({ key, value }: Write, revision: number, isOfPresentCluster: boolean): void {
    const change = { key, value, revision };
    this.observed(change);
    if (isOfPresentCluster && revision > (this.#latest.get(key)?.revision ?? 0))
      this.#latest.set(key, change);
  }

  failed(write: Write, outcome: Outcome): void {
    write.isDenied = outcome === 'none';
    this.#checkDenial(write);
  }

  /** Records that some client has seen a change. Returns the write that made the change. */
  observed({ key, value, revision }: Change, isRead = false): Write | null {
    const write = this.#byValue.get(value);
    if (write?.key !== key) {
      this.#violate('writes-kept', `${key} has the value ${value}, which no client wrote there`);
      return null;
    }
    const inThisCluster = write.cluster === this.#cluster ? write.revision : null;
    const known = isRead ? inThisCluster : (write.announced ?? write.revision);
    if (known !== null && known !== revision)
      this.#violate('true-outcome', `put ${value} took effect at revisions ${known} and ${revision}`);
    write.revision = revision;
    write.cluster = this.#cluster;
    if (!isRead) write.announced = revision;
    this.#revisions.given(revision, `put ${value}`, write.floor);
    this.#checkDenial(write);
    return write;
  }

  /** Called when a read begins. Returns a function that checks the read's answer. */
  beginRead(client: string, key: string): (reading: Reading) => void {
    const [latest, floor] = [this.#latest, this.#revisions.highest];
    const due = latest.get(key);
    return ({ found, revision }) => {
      this.#revisions.seen(revision, `a read of ${client}`, floor);
      if (found !== null) this.observed(found, true);
      if (due !== undefined && latest === this.#latest && (found?.revision ?? 0) < due.revision)
        this.#violate(
          'writes-kept',
          `${client} read ${found?.value ?? 'nothing'} from ${key} after put ${due.value} was acknowledged at revision ${due.revision}`,
        );
    };
  }

  /** Forgets the latest changes, because a restored or recovered cluster may lack any of the writes made so far. */
  onNewCluster(): void {
    this.#latest = new Map();
    this.#cluster++;
  }

  #checkDenial({ value, revision, isDenied }: Write): void {
    if (isDenied && revision !== null)
      this.#violate('true-outcome', `put ${value} failed with outcome none, but has revision ${revision}`);
  }
}
