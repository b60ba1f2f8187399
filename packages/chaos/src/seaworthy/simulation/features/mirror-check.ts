import type { KeyValue, Mirror, MirrorChange } from '@seaworthy/client';

import type { LivenessCheck } from './liveness-check.ts';
import type { Violate } from './properties.ts';

/** The parts of a mirror that the check needs. */
type Copy = Pick<Mirror, 'revision' | 'current'> & Iterable<KeyValue>;

/** Describes keys in the given order, each with its value, revisions and version. */
export function describeKeys(items: Iterable<KeyValue>): string {
  const lines = [...items].map(
    ({ key, text, createRevision, modRevision, version }) =>
      `${key}=${text} (${createRevision}, ${modRevision}, ${version})`,
  );
  return `[${lines.join(', ')}]`;
}

/** Checks a mirror against its own events, against reads of the store, and against acknowledged writes. */
export class MirrorCheck {
  readonly #mirror: Copy;
  readonly #maxLagMs: number;
  readonly #deadlines: LivenessCheck;
  readonly #violate: Violate;
  /** The keys according to the mirror's events. */
  readonly #replayed: Map<string, KeyValue>;
  /** The acknowledged writes of the current cluster, oldest first. */
  #acknowledged: { readonly revision: number; readonly atMs: number }[] = [];

  constructor(mirror: Copy, maxLagMs: number, deadlines: LivenessCheck, violate: Violate) {
    this.#mirror = mirror;
    this.#maxLagMs = maxLagMs;
    this.#deadlines = deadlines;
    this.#violate = violate;
    this.#replayed = new Map([...mirror].map((item) => [item.key, item]));
  }

  changed({ revision, events }: MirrorChange): void {
    for (const event of events)
      if (event.type === 'put') this.#replayed.set(event.key, event);
      else this.#replayed.delete(event.key);
    const told = describeKeys([...this.#replayed.values()].sort((a, b) => (a.key < b.key ? -1 : 1)));
    const held = describeKeys(this.#mirror);
    if (told !== held || revision !== this.#mirror.revision)
      this.#violate(
        'mirror-exact',
        `the mirror holds ${held} at revision ${this.#mirror.revision}, but its events give ${told} at ${revision}`,
      );
  }

  /**
   * Compares the mirror with the store. `held` is an iterator over the mirror that was created at `revision`. `stored`
   * is the result of reading the store at that revision.
   */
  compare(revision: number, held: Iterable<KeyValue>, stored: Iterable<KeyValue>): void {
    const [ours, theirs] = [describeKeys(held), describeKeys(stored)];
    if (ours !== theirs)
      this.#violate(
        'mirror-exact',
        `at revision ${revision} the mirror held ${ours}, and the store ${theirs}`,
      );
  }

  /** A write of the present cluster was acknowledged. */
  acknowledged(revision: number, nowMs: number): void {
    const writes = this.#acknowledged;
    writes.push({ revision, atMs: nowMs });
    this.#deadlines.expect({
      property: 'mirror-catches-up',
      failure: `the mirror has not become current at revision ${revision} or later`,
      isMet: () =>
        writes !== this.#acknowledged || (this.#mirror.current && this.#mirror.revision >= revision),
    });
  }

  checkCurrent(nowMs: number): void {
    const { current, revision } = this.#mirror;
    const due = this.#acknowledged.findLast(({ atMs }) => atMs < nowMs - this.#maxLagMs);
    if (current && due !== undefined && revision < due.revision)
      this.#violate(
        'mirror-current',
        `the mirror is current at revision ${revision}, ${Math.round(nowMs - due.atMs)} ms after revision ${due.revision} was acknowledged`,
      );
  }

  onNewCluster(): void {
    this.#acknowledged = [];
  }
}
