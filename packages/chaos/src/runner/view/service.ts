import type { OperationEvent } from '../history/event.ts';
import type { WriteOutcome } from '../history/writes.ts';

/**
 * Whether a node serves reads or writes is judged by its first operations of that kind. The sample has at most `most`
 * and at least `least` operations.
 */
const SAMPLE = { least: 3, most: 10 };

type Kind = 'read' | 'write';

/** The latest outcomes of some operations. Times are those of the invocations. */
export class Streak {
  takenAt = -1;
  /** The number of attempts since `takenAt`. `first` and `last` are the first and the last of these attempts. */
  failures = 0;
  first: OperationEvent | undefined;
  last: OperationEvent | undefined;
  error: string | undefined;
  /**
   * The number of these attempts that failed instead of merely being refused. `errorAt` is the time of the last such
   * failure.
   */
  errors = 0;
  errorAt = -1;

  add(invocation: OperationEvent, outcome: WriteOutcome, error: string | undefined): void {
    if (invocation.time < this.takenAt) return;
    if (outcome === 'taken') {
      this.takenAt = invocation.time;
      this.failures = this.errors = 0;
      return;
    }
    if (outcome === 'failed') {
      this.errors++;
      this.errorAt = invocation.time;
    }
    if (this.failures++ === 0) this.first = invocation;
    this.last = invocation;
    this.error = error;
  }
}

/** The operations of one kind through one node. */
class NodeStreak extends Streak {
  /** The counts of the node's first operations, from before anything was wrong. */
  readonly sample = { tried: 0, ok: 0 };
  hasAnswered: boolean | undefined;
}

/** Tracks when the system and each of its nodes last accepted a write or served a read. */
export class Service {
  readonly writes = new Streak();
  readonly byFunction = new Map<string, Streak>();
  /** When a write with each outcome last ended. */
  readonly endedAt: Record<WriteOutcome, number> = { taken: -1, refused: -1, failed: -1 };
  /** When the first write was acknowledged. */
  firstWriteAt: number | undefined;
  hasWrites = false;
  takenWrites = 0;
  readonly #byNode = { read: new Map<string, NodeStreak>(), write: new Map<string, NodeStreak>() };
  /** The nodes through which an operation ended without an answer. */
  readonly unanswering = new Set<string>();
  /** When the last write ended whose node the runner had chosen. */
  #routedAt = -1;
  #hasAnswered = false;

  get hasAnsweredWrite(): boolean {
    return Math.max(this.endedAt.taken, this.endedAt.refused) >= 0;
  }

  add(
    invocation: OperationEvent,
    { time, type, error, final }: OperationEvent,
    kind: Kind,
    outcome: WriteOutcome,
  ): void {
    const { f, node, request, beside } = invocation;
    const isOfWorkload = request === undefined && beside !== true;
    this.hasWrites ||= kind === 'write';
    if (type === 'info' && node !== undefined) this.unanswering.add(node);
    if (kind === 'write' && outcome === 'taken') this.firstWriteAt ??= time;
    // The final dequeues of a queue do not show whether it accepts new elements.
    if (final === true) return;
    if (kind === 'read') {
      if (node !== undefined && isOfWorkload) this.through(node, kind).add(invocation, outcome, error);
      return;
    }
    this.writes.add(invocation, outcome, error);
    this.endedAt[outcome] = time;
    if (outcome === 'taken') this.takenWrites++;
    if (node !== undefined) this.#routedAt = time;
    if (outcome === 'refused' || !isOfWorkload) return;
    if (!this.byFunction.has(f)) this.byFunction.set(f, new Streak());
    this.byFunction.get(f)?.add(invocation, outcome, error);
    if (node !== undefined) this.through(node, kind).add(invocation, outcome, error);
  }

  /**
   * Learns which nodes serve their own clients. It samples the operations between the first answer of any node and the
   * first fault.
   */
  sample({ node }: OperationEvent, kind: Kind, outcome: WriteOutcome, hasFault: boolean): void {
    if (node === undefined) return;
    const [streak, isOk] = [this.through(node, kind), outcome !== 'failed'];
    streak.hasAnswered ||= isOk;
    this.#hasAnswered ||= isOk;
    if (!this.#hasAnswered || hasFault || streak.sample.tried === SAMPLE.most) return;
    streak.sample.tried++;
    if (isOk) streak.sample.ok++;
  }

  through(node: string, kind: Kind): NodeStreak {
    const streak = this.#byNode[kind].get(node) ?? new NodeStreak();
    this.#byNode[kind].set(node, streak);
    return streak;
  }

  /**
   * The nodes that accepted a write which began after `time`. Undefined if no write was sent to a particular node since
   * then.
   */
  writersSince(time: number): string[] | undefined {
    if (this.#routedAt < time || this.writes.takenAt < 0) return undefined;
    return [...this.#byNode.write].filter(([, { takenAt }]) => takenAt >= time).map(([node]) => node);
  }

  /** The nodes that served such operations before the first fault. */
  serving(kind: Kind): string[] {
    return this.#sampled(kind).filter((node) => {
      const { tried, ok } = this.through(node, kind).sample;
      return ok > (2 / 3) * tried;
    });
  }

  /**
   * The nodes that must serve this kind of operation again after a fault. If every node served it at first, all must.
   * Otherwise none must, since a failover may change which nodes serve it.
   */
  alike(kind: Kind): string[] {
    const serving = this.serving(kind);
    return serving.length > 1 && serving.length === this.#sampled(kind).length ? serving : [];
  }

  /** The nodes whose clients never had an operation succeed. */
  unreached(): string[] {
    const all = [...this.#byNode.read, ...this.#byNode.write];
    const nodesWith = (answer: boolean): Set<string> =>
      new Set(all.filter(([, { hasAnswered }]) => hasAnswered === answer).map(([node]) => node));
    return [...nodesWith(false)].filter((node) => !nodesWith(true).has(node)).sort();
  }

  /** The nodes whose clients had an operation succeed. */
  reached(): string[] {
    const answering = [...this.#byNode.read, ...this.#byNode.write].filter(([, one]) => one.hasAnswered);
    return [...new Set(answering.map(([node]) => node))].sort();
  }

  /** The counts of the node's first reads and writes, from before the first fault. */
  firstSample(node: string): NodeStreak['sample'] {
    const [reads, writes] = [this.through(node, 'read').sample, this.through(node, 'write').sample];
    return { tried: reads.tried + writes.tried, ok: reads.ok + writes.ok };
  }

  /** The streaks of the system and of these nodes. Each key is the phrase that describes a failure of that streak. */
  subjects(writers: readonly string[], readers: readonly string[]): Map<string, Streak> {
    return new Map([
      ['the system took no write', this.writes],
      ...writers.map((node) => [`${node} took no write`, this.through(node, 'write')] as const),
      ...readers.map((node) => [`${node} served no read`, this.through(node, 'read')] as const),
    ]);
  }

  #sampled(kind: Kind): string[] {
    const sampled = [...this.#byNode[kind]].filter(([, { sample }]) => sample.tried >= SAMPLE.least);
    return sampled.map(([node]) => node).sort();
  }
}
