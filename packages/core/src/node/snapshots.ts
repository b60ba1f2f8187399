import { RaftError } from '../errors.ts';
import type { Cancel } from '../ports/clock.ts';
import type { SnapshotOffer } from '../ports/transport.ts';
import { isVoter } from '../raft/configuration.ts';
import type { Effect } from '../raft/effect.ts';
import type { Input } from '../raft/input.ts';
import type { Raft } from '../raft/raft.ts';
import type { Configuration, LogIndex, NodeId, SnapshotMeta, Term } from '../raft/types.ts';
import { capture } from './capture.ts';
import { paced } from './paced.ts';
import type { SnapshotSchedule } from './snapshot-schedule.ts';
import type { NodeEvent, NodeOptions } from './types.ts';
import { asError } from './values.ts';

/** Two snapshots are kept, because the older snapshot may still be in transfer to a follower. */
const KEPT = 2;
/** The pause before another snapshot is tried after the store ran out of space. */
const STORE_RESTS_MS = 1_000;
/** The pause before another snapshot is tried after the state machine failed to provide its state. */
const MACHINE_RESTS_MS = 60_000;

/** The parts of a node that {@link Snapshots} uses. */
export interface SnapshotHost {
  step(input: Input): readonly Effect[];
  emit(event: NodeEvent): void;
  fail(error: unknown): void;
  isHalted(): boolean;
  /** The last applied index, with its term and configuration; null if the log no longer has the term of that index. */
  applied(): { readonly index: LogIndex; readonly term: Term; readonly configuration: Configuration } | null;
  readonly schedule: SnapshotSchedule;
  readonly raft: Pick<Raft, 'snapshot' | 'view'>;
  /** Called when the pause after a failure has ended, so that another snapshot may be tried. */
  onRested(): void;
}

type Options = Pick<
  NodeOptions<unknown>,
  | 'id'
  | 'snapshotStore'
  | 'stateMachine'
  | 'transport'
  | 'clock'
  | 'random'
  | 'snapshotBytesPerSecond'
  | 'wrapSnapshot'
>;

/** Makes, sends and receives the snapshots of one node. */
export class Snapshots {
  readonly #options: Options;
  readonly #host: SnapshotHost;
  readonly #incarnation: string;
  #made = 0;
  #taking: Promise<void> | null = null;
  /** Set during the pause after a failed snapshot, in which no snapshot is started automatically. */
  #cancelRest: Cancel | null = null;
  #receiving = false;
  #lastSendFailed = false;
  /** The number of received snapshots that are being restored or are waiting to be restored. */
  #restoring = 0;
  #pruned: Promise<unknown> = Promise.resolve();

  constructor(options: Options, host: SnapshotHost, incarnation: number) {
    this.#options = options;
    this.#host = host;
    this.#incarnation = incarnation.toString(36);
  }

  /**
   * Takes a snapshot of the applied state. Even if another snapshot is already in progress, the result covers at least
   * the state at the time of this call. Resolves with whether such a snapshot exists.
   */
  async take(): Promise<boolean> {
    const wanted = this.#host.applied()?.index ?? 0;
    if (this.#taking !== null) await this.#taking;
    else if (!this.#host.isHalted() && this.#newestIndex >= wanted) {
      const stored = await this.#replaceIfLost().catch(() => null);
      return (stored?.index ?? 0) >= wanted;
    }
    if (!this.#host.isHalted() && this.#newestIndex < wanted) await this.#takeOrJoin();
    return this.#newestIndex >= wanted;
  }

  /** Like {@link take}, but then removes the older snapshots and the entries that the new one covers. */
  async trim(): Promise<boolean> {
    if (!(await this.take())) return false;
    // The snapshot is about to be the only copy on this disk, so it is read back first. Another snapshot may be taken
    // meanwhile.
    for (let verified = 0; verified < this.#newestIndex;) {
      const expected = this.#newestIndex;
      verified = (await this.#replaceIfLost())?.index ?? 0;
      if (verified < expected) return false;
    }
    this.#host.step({ type: 'trim-log' });
    await this.#prune(1);
    return !this.#host.isHalted();
  }

  #takeOrJoin(): Promise<void> {
    return (this.#taking ??= this.#takeWrapped().finally(() => (this.#taking = null)));
  }

  #takeWrapped(): Promise<void> {
    const { wrapSnapshot } = this.#options;
    if (typeof wrapSnapshot !== 'function') return this.#take();
    let taking: Promise<void> | undefined;
    const take = (): Promise<void> => (taking ??= this.#host.isHalted() ? Promise.resolve() : this.#take());
    // Calls `take` afterwards in any case. Otherwise a wrapper that forgets to call or await `take` would leave the
    // snapshot due forever.
    return new Promise((resolve) => resolve(wrapSnapshot(take))).then(take, (error: unknown) =>
      this.#host.fail(error),
    );
  }

  get #newestIndex(): number {
    return this.#host.raft.snapshot?.index ?? 0;
  }

  /** Whether a snapshot is being made, or should not be tried yet. */
  get isBusy(): boolean {
    return this.#taking !== null || this.#cancelRest !== null;
  }

  /** Cancels the pause's timer when the node stops. */
  end(): void {
    this.#cancelRest?.();
  }

  async #take(): Promise<void> {
    const { snapshotStore, stateMachine, id } = this.#options;
    const applied = this.#host.applied();
    if (applied === null || applied.index === 0) return;
    const { index, term, configuration } = applied;
    const { schedule } = this.#host;
    schedule.begin();
    // Remember whether the state machine failed, because the store may wrap its error in another.
    let machineFailed = false;
    const onError = (): void => void (machineFailed = true);
    try {
      const name = `${index}-${term}-${id}-${this.#incarnation}-${++this.#made}`;
      const meta: SnapshotMeta = { index, term, id: name, configuration };
      await snapshotStore.write(meta, schedule.measure(capture(stateMachine, onError)));
      schedule.succeeded();
      if (this.#host.isHalted()) return;
      this.#host.step({ type: 'snapshot-taken', meta });
      this.#host.emit({ type: 'snapshot-taken', index, term });
      await this.#prune();
    } catch (error) {
      if (!machineFailed && !isRetryable(error)) return this.#host.fail(error);
      schedule.failed();
      this.#rest(machineFailed ? MACHINE_RESTS_MS : STORE_RESTS_MS);
      this.#host.emit({ type: 'snapshot-postponed', index, error: asError(error) });
    }
  }

  /**
   * Keeps a received snapshot until `installed` resolves, and then prunes older snapshots. They are pruned here because
   * the node may never take a snapshot of its own.
   */
  async keepUntil(installed: Promise<void>): Promise<void> {
    this.#restoring++;
    try {
      await installed;
      this.#restoring--;
      await this.#prune();
    } catch (error) {
      if (!isRetryable(error)) this.#host.fail(error);
    }
  }

  /**
   * Prunes run one at a time, because two concurrent prunes would remove the same file. No prune runs while a stored
   * snapshot is waiting to be restored.
   */
  #prune(keep: number = KEPT): Promise<void> {
    const pruned = this.#pruned.then(async () => {
      if (this.#restoring === 0 && !this.#host.isHalted()) await this.#options.snapshotStore.prune(keep);
    });
    this.#pruned = pruned.catch(() => undefined);
    return pruned;
  }

  #rest(forMs: number): void {
    if (this.#host.isHalted()) return;
    this.#cancelRest?.();
    this.#cancelRest = this.#options.clock.schedule(forMs, () => {
      this.#cancelRest = null;
      this.#host.onRested();
    });
  }

  async send(to: NodeId, term: Term): Promise<boolean> {
    const { snapshotStore, transport, clock, snapshotBytesPerSecond: rate } = this.#options;
    let meta: SnapshotMeta | null = null;
    let ok = false;
    try {
      if (this.#shouldRenewFor(to)) await this.#takeOrJoin();
      const newest = await this.#snapshotToSend();
      meta = newest;
      if (newest !== null) {
        const read = (offset: number): AsyncIterable<Uint8Array> => {
          const chunks = snapshotStore.read(newest, offset);
          return rate === undefined ? chunks : paced(chunks, rate, clock);
        };
        await transport.sendSnapshot(to, { term, meta: newest }, read);
        ok = true;
      }
    } catch {
      // A receiver may refuse or vanish at any time; the protocol tries again.
    }
    this.#lastSendFailed = !ok;
    this.#host.step({ type: 'snapshot-sent', to, meta, ok });
    if (meta !== null) this.#host.emit({ type: 'snapshot-sent', to, index: meta.index, ok });
    return ok;
  }

  /**
   * Whether to take a fresh snapshot before sending one to `to`. A voter is not made to wait for a fresh snapshot,
   * because commits may depend on that voter. After a failed transfer the same snapshot is used, so that the transfer
   * can resume.
   */
  #shouldRenewFor(to: NodeId): boolean {
    if (!this.#host.schedule.isStale || this.#lastSendFailed || this.#cancelRest !== null) return false;
    return !isVoter(this.#host.raft.view().configuration, to);
  }

  /**
   * The snapshot to send. The store's `latest` may read the whole snapshot to verify it, and `read` verifies it anyway.
   * So `latest` is called only after a failed transfer, when the snapshot may be damaged or gone.
   */
  async #snapshotToSend(): Promise<SnapshotMeta | null> {
    const known = this.#lastSendFailed ? null : this.#host.raft.snapshot;
    return known ?? (await this.#replaceIfLost());
  }

  /**
   * The newest snapshot in the store. If it is damaged or gone, a new snapshot is taken first. The log has been
   * compacted, so both a lagging follower and this node after a restart depend on a snapshot.
   */
  async #replaceIfLost(): Promise<SnapshotMeta | null> {
    const { snapshotStore } = this.#options;
    const expected = this.#newestIndex;
    const stored = await snapshotStore.latest().catch((cause: unknown) => {
      if (isRetryable(cause) || this.#host.isHalted()) throw cause;
      const error = asError(cause);
      const message = `the newest snapshot is unreadable, so the node takes a new one; check the disk: ${error.message}`;
      this.#host.emit({ type: 'warning', code: 'unreadable_snapshot', message, error });
      return null;
    });
    if ((stored?.index ?? 0) >= expected || this.isBusy || this.#host.isHalted()) return stored;
    await this.#takeOrJoin();
    return await snapshotStore.latest();
  }

  /** Returns how many bytes of an offered snapshot this node has already received. Throws if the offer is refused. */
  async consider(from: NodeId, { term, meta }: SnapshotOffer): Promise<number> {
    if (this.#receiving) throw new RaftError('busy', 'another snapshot is being received');
    const answer = this.#host
      .step({ type: 'snapshot-offered', from, term, meta })
      .find(({ type }) => type === 'snapshot-answer');
    if (answer?.type !== 'snapshot-answer' || !answer.accepted)
      throw new RaftError('invalid_argument', `the snapshot at ${meta.index} is not needed`);
    return await this.#options.snapshotStore.received(meta);
  }

  async receive(
    from: NodeId,
    { meta }: SnapshotOffer,
    offset: number,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    if (this.#receiving) throw new RaftError('busy', 'another snapshot is being received');
    this.#receiving = true;
    try {
      await this.#options.snapshotStore.receive(meta, offset, chunks);
      this.#host.step({ type: 'snapshot-received', from, meta });
    } finally {
      this.#receiving = false;
    }
  }
}

/** Whether a store's error says that the write had no effect, and that a later write may succeed. */
function isRetryable(error: unknown): boolean {
  return error instanceof Error && 'retryable' in error && error.retryable === true;
}

/** See {@link SnapshotHost.applied}. */
export function snapshotPositionOf(raft: Raft, index: LogIndex): ReturnType<SnapshotHost['applied']> {
  const term = raft.termAt(index);
  return term === undefined ? null : { index, term, configuration: raft.configurationAt(index) };
}
