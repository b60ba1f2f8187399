import type { ConvergedEvent, Digest, DivergedEvent } from './types.ts';

/** How many digests of each member are kept, so that a lagging member can still be compared. */
export const KEPT_DIGESTS = 8;

/** The index at which a member was first seen to differ, and the last index at which it agreed. */
export interface Divergence extends Pick<DivergedEvent, 'index' | 'agreedAt'> {
  /** False if no majority agrees on a digest. In that case, this member may be the one with the correct state. */
  readonly isOutvoted: boolean;
}

interface Row {
  /** The member's digests, oldest first. */
  digests: readonly Digest[];
  /** The newest index at which the member was judged. */
  judgedAt: number;
  /**
   * The last two indexes at which the member agreed. Two are kept because late digests may overturn the verdict on the
   * newer one.
   */
  agreed: readonly [number, number];
  divergence: Divergence | null;
}

/** One member's view of the recent digests of all members, and of the verdict on each member. */
export class DigestTable {
  readonly #self: string;
  readonly #rows = new Map<string, Row>();
  #isDiverged = false;
  #comparedAt = 0;

  constructor(self: string) {
    this.#self = self;
  }

  /** The newest index at which this member was compared with another; 0 if there is none. */
  get comparedAt(): number {
    return this.#comparedAt;
  }

  /** The members whose state currently differs. */
  get diverged(): ReadonlyMap<string, Divergence> {
    const all = new Map<string, Divergence>();
    for (const [member, { divergence }] of this.#rows) if (divergence !== null) all.set(member, divergence);
    return all;
  }

  digestsOf(member: string): readonly Digest[] {
    return this.#rows.get(member)?.digests ?? [];
  }

  add(member: string, digests: readonly Digest[]): void {
    const row = this.#rows.get(member) ?? { digests: [], judgedAt: 0, agreed: [0, 0], divergence: null };
    const byIndex = new Map([...row.digests, ...digests].map((digest) => [digest.index, digest]));
    row.digests = [...byIndex.values()].sort((a, b) => a.index - b.index).slice(-KEPT_DIGESTS);
    this.#rows.set(member, row);
  }

  /**
   * Compares the digests of `members`, and returns an event for each change in the verdicts. For indexes up to
   * `overdue`, it no longer waits for missing digests.
   */
  judge(members: readonly string[], overdue: number): readonly (DivergedEvent | ConvergedEvent)[] {
    for (const member of this.#rows.keys())
      if (member !== this.#self && !members.includes(member)) this.#rows.delete(member);
    const events: (DivergedEvent | ConvergedEvent)[] = [];
    for (const own of this.digestsOf(this.#self)) {
      const event = this.#judgeAt(own, members, own.index <= overdue);
      if (event !== null) events.push(event);
    }
    const wasDiverged = this.#isDiverged || events.length > 0;
    this.#isDiverged = this.diverged.size > 0;
    if (wasDiverged && !this.#isDiverged) {
      const index = this.#comparedAt;
      events.push({ type: 'converged', index, message: `the members agree again, as of index ${index}` });
    }
    return events;
  }

  #judgeAt({ index, version }: Digest, members: readonly string[], isOverdue: boolean): DivergedEvent | null {
    const values = new Map<string, string>();
    let missing = 0;
    for (const member of members) {
      const digest = this.digestsOf(member).find((one) => one.index === index);
      if (digest === undefined) missing++;
      else if (digest.version === version) values.set(member, digest.value);
    }
    if (values.size < Math.min(2, members.length)) return null;
    let right = majorityOf([...values.values()], values.size + missing);
    if (right === null && missing > 0 && !isOverdue) return null;
    // Members that are known to differ do not count towards the majority. Otherwise, the absence of one healthy member
    // would cause all members to be blamed.
    const { diverged } = this;
    const trusted = [...values].filter(([member]) => !diverged.has(member)).map(([, value]) => value);
    right ??= majorityOf(trusted, trusted.length);
    this.#comparedAt = Math.max(this.#comparedAt, index);

    const found: Divergence[] = [];
    for (const [member, value] of values) {
      const divergence = this.#record(this.#rows.get(member) as Row, index, value, right);
      if (divergence !== null) found.push(divergence);
    }
    if (found.length === 0) return null;
    const agreedAt = Math.min(...found.map((one) => one.agreedAt));
    const differing = [...values.keys()].filter((member) => values.get(member) !== right).sort();
    const message = describeDivergence(differing, { index, agreedAt, isOutvoted: right !== null });
    return {
      type: 'diverged',
      index,
      agreedAt,
      members: differing,
      digests: Object.fromEntries(values),
      message,
    };
  }

  /** Records the verdict on a member, and returns its divergence if that is new. */
  #record(row: Row, index: number, value: string, right: string | null): Divergence | null {
    if (index < row.judgedAt) return null;
    row.judgedAt = index;
    const agrees = value === right;
    const agreedAt = row.agreed[1] < index ? row.agreed[1] : row.agreed[0];
    row.agreed = [agreedAt, agrees ? index : agreedAt];
    const known = row.divergence;
    const isOutvoted = right !== null || known?.isOutvoted === true;
    row.divergence = agrees ? null : { index, agreedAt, ...known, isOutvoted };
    return known === null ? row.divergence : null;
  }
}

/** The value that more than half of `count` members have. */
function majorityOf(values: readonly string[], count: number): string | null {
  return values.find((value) => 2 * values.filter((other) => other === value).length > count) ?? null;
}

function describeDivergence(members: readonly string[], { index, agreedAt, isOutvoted }: Divergence): string {
  const names = members.join(', ');
  const since =
    agreedAt === 0 ? 'no earlier comparison showed that they agreed' : `they agreed at index ${agreedAt}`;
  const cause = 'Look for what makes apply(), snapshot() or restore() differ between members';
  return isOutvoted
    ? `the state of ${names} differs from that of the majority at index ${index}; ${since}. ${cause}, then start ${names} again with an empty data directory`
    : `the states of ${names} differ at index ${index}, and no majority agrees; ${since}. ${cause}, and keep their data until you know which is right`;
}
