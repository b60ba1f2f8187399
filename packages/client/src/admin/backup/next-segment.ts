import type { Run, SegmentHeader, TimeSpan } from '../../backup/archive/segment.ts';
import type { LogPage, PageEntries } from './log-calls.ts';

/** Reading an object costs about as much as replaying this many bytes, so many small segments call for a base too. */
const OBJECT_WEIGHT = 4_096;
const SPAN_BYTES = 32;

/** The entries that an archiver has read after the segment `head`, and has not stored yet. */
export class NextSegment {
  readonly head: SegmentHeader;
  readonly data: Buffer[] = [];
  readonly #times: TimeSpan[] = [];
  #state: Pick<SegmentHeader, 'last' | 'fingerprint' | 'until' | 'reached'>;
  #run: Run;
  #bytes = 0;
  #isHousekeeping = true;

  constructor(head: SegmentHeader) {
    const { last, fingerprint, until, reached } = head;
    this.head = head;
    this.#run = head.run;
    this.#state = { last, fingerprint, until, reached };
  }

  get last(): number {
    return this.#state.last;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** No entry after those that were read was written before this second. */
  get until(): number {
    return this.#state.until;
  }

  /**
   * Whether a restore would miss nothing without these entries. Even an idle cluster writes its time into the log, and
   * such an entry matters only if it makes a lease expire.
   */
  get isIdle(): boolean {
    const { reached, last } = this.#state;
    const isSameRevision = reached.index === last && reached.revision === this.head.reached.revision;
    return last === this.head.last || (this.#isHousekeeping && isSameRevision);
  }

  /** Whether the page is from the log that this segment continues, and not from a copy of the cluster's older disks. */
  isContinuedBy({ identity, applied, revision, previous }: LogPage): boolean {
    const { last, fingerprint, reached } = this.#state;
    const isSameEntry = previous === null || fingerprint === null || previous === fingerprint;
    return identity === this.head.identity && applied >= last && revision >= reached.revision && isSameEntry;
  }

  addEntries({ last, fingerprint, isHousekeeping, isExact, times, data }: PageEntries): void {
    if (times.reduce((index, { count }) => index + count, this.last) !== last)
      throw new Error(`a page of the log ends at ${last}, but does not begin after ${this.last}`);
    let { until } = this.#state;
    for (const { count, second } of times) {
      if (isExact) until = second;
      this.#times.push([count, until, Math.max(until, second)]);
    }
    this.data.push(data);
    this.#bytes += data.length + times.length * SPAN_BYTES;
    this.#isHousekeeping &&= isHousekeeping;
    this.#state = { ...this.#state, last, fingerprint, until };
  }

  /** Records that the clock has jumped over these seconds. Only the longest jump of a run is kept. */
  addJump(first: number, last: number): void {
    const [oldFirst, oldLast] = this.#run.skipped ?? [0, 0];
    if (last - first > oldLast - oldFirst) this.#run = { ...this.#run, skipped: [first, last] };
  }

  /** Records what the page says about the end of the log, which this segment has reached. */
  addEnd({ applied, revision, until, previous }: LogPage): void {
    if (applied !== this.last) throw new Error(`the log ends at ${applied}, and the segment at ${this.last}`);
    this.#state = {
      last: applied,
      fingerprint: this.#state.fingerprint ?? previous,
      until: Math.max(this.until, until),
      reached: { index: applied, revision },
    };
  }

  get header(): SegmentHeader {
    const { number, last: after, weight } = this.head;
    const added = Math.max(this.#bytes, OBJECT_WEIGHT);
    return {
      ...this.head,
      ...this.#state,
      run: this.#run,
      number: number + 1,
      after,
      times: this.#times,
      weight: weight + added,
    };
  }
}

/** The segment with which a line, or the log after a gap, begins at the position that `page` reports. */
export function firstOfLog(
  page: LogPage,
  number: number,
  { isSuccessor, began, weight }: Pick<SegmentHeader, 'isSuccessor' | 'began' | 'weight'>,
): SegmentHeader {
  const { cluster, identity, applied, revision, now, until, isCompacted, previous } = page;
  const fingerprint = isCompacted ? null : previous;
  const run: Run = { first: number, cause: number === 0 ? 'start' : 'gap', from: now + 1, since: applied };
  const position = { after: applied, last: applied, fingerprint, times: [], until };
  return {
    cluster,
    identity,
    isSuccessor,
    began,
    number,
    run,
    ...position,
    reached: { index: applied, revision },
    weight,
  };
}

/** The segment that follows `head` if the leader's clock has gone back to `second`. */
export function firstOfClock(head: SegmentHeader, second: number): SegmentHeader {
  const number = head.number + 1;
  const run: Run = { first: number, cause: 'clock', from: second, since: head.run.since };
  return { ...head, number, run, after: head.last, times: [], until: second };
}
