import type { GeneratorContext, OperationSource, Wait } from '../../generators/generator.ts';
import type { KeyPool } from '../../generators/key-pool.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import { LateReleases } from './late-releases.ts';

/** A lock that its process keeps for a while. */
interface Hold {
  readonly key: string;
  /** The earliest and the latest time at which it is released, in the generator's time. */
  readonly dueMs: number;
  readonly expiresMs: number;
  /**
   * The time at which the lock is released during a fault sequence (a fault that strikes several times). The process
   * then acquires a lock again, so that later strikes also hit a newly acquired lock.
   */
  readonly renewalMs: number;
  /** How many faults had ended when the lock was acquired. */
  readonly faultsBefore: number;
  /**
   * After each fault, other processes try to acquire the held lock. `faultsAsked` is the number of faults that had
   * ended when the latest round of these attempts began. `answers` counts the attempts that were answered in that
   * round.
   */
  faultsAsked: number;
  answers: number;
  askedSinceMs?: number;
}

const POLL_MS = 50;
/** Between faults, holds are short, so that a fault hits locks that were acquired just before it. */
const HOLD_MS = { least: 100, spread: 300 };
/**
 * A fault sequence is a fault that strikes several times. During a sequence, a lock is held this much longer, so that
 * other processes have time to ask for the lock after a strike.
 */
const STEP_MS = 700;
/**
 * After a fault, a lock is held until `answers` requests for it were answered and `leastMs` has passed, but no longer
 * than `mostMs`.
 */
const CONTEST = { answers: 3, leastMs: 200, mostMs: 30_000 };
/**
 * The chance that a process asks for a lock that {@link LateReleases} has left for others to take. The chance is low,
 * because the process keeps such a lock for a while, and asks for no other locks during that time.
 */
const TAKEOVER_CHANCE = 0.1;

/**
 * Divides the processes into three groups:
 * - A third acquire their own locks, and hold them into and through the next fault. During a fault sequence (a fault
 * that strikes several times), they release their locks and acquire them again. The first process is special in two
 * ways. It holds its lock through a whole sequence. And until the run has had a kill, it waits for the next fault
 * instead of releasing its lock after a short time.
 * - A third keep the locks that they acquire during a fault, when the system may have two leaders.
 * - The rest ask for the locks of the first two groups. In between they contend for the locks of `pool`, which they
 * release immediately.
 */
export class LockGenerator implements OperationSource {
  readonly #pool: KeyPool;
  readonly #processes: readonly number[];
  readonly #leaseMs: number;
  readonly #holds = new Map<number, Hold>();
  /** By process: when it last asked for a lock, which is the earliest start of its lease. */
  readonly #askedMs = new Map<number, number>();
  /** The processes whose pending `acquire` is for a lock that they will keep for a while. */
  readonly #keepers = new Set<number>();
  /** For each process, the lock that it acquires repeatedly, until it becomes uncertain who holds that lock. */
  readonly #ownLocks = new Map<number, string>();
  readonly #late: LateReleases | undefined;
  #ownKeys = 0;

  constructor(pool: KeyPool, processes: readonly number[], leaseMs: number) {
    this.#pool = pool;
    this.#processes = processes;
    this.#leaseMs = leaseMs;
    // With fewer processes, none would be left to take a lock over.
    const last = leaseMs < Infinity && processes.length >= 3 ? processes.at(-1) : undefined;
    this.#late = last === undefined ? undefined : new LateReleases(last, leaseMs);
  }

  next(context: GeneratorContext): Operation | Wait {
    const { process, previous, timeMs, unique } = context;
    const late = this.#late?.next(context);
    if (late !== undefined) return late;
    if (previous?.f === 'acquire' && previous.result === true) {
      if (this.#keepers.delete(process)) this.#holds.set(process, this.#beginHold(previous.key, context));
      if (this.#goesOnHolding(context)) return { waitMs: POLL_MS };
      this.#holds.delete(process);
      return { f: 'release', key: previous.key, value: previous.value };
    }
    this.#askedMs.set(process, timeMs);
    return { f: 'acquire', key: this.#chooseKey(context), value: `owner${unique()}` };
  }

  observe(operation: CompletedOperation): void {
    const { f, key, type } = operation;
    this.#late?.observe(operation);
    if (type === 'info' || (type === 'fail' && f === 'release')) this.#retire(key);
    if (f !== 'acquire' || type !== 'ok') return;
    for (const hold of this.#holds.values()) if (hold.key === key) hold.answers++;
  }

  #retire(key: string): void {
    this.#pool.retire(key);
    for (const [process, own] of this.#ownLocks) if (own === key) this.#ownLocks.delete(process);
  }

  #thirdOf(process: number): number {
    const { length } = this.#processes;
    return length === 1 ? 2 : Math.floor((3 * this.#processes.indexOf(process)) / Math.max(3, length));
  }

  #chooseKey(context: GeneratorContext): string {
    const { process, previous, random, faults } = context;
    const { length } = this.#processes;
    const third = this.#thirdOf(process);
    const isInFault = faults !== undefined && faults.begun > faults.ended;
    // Locks are kept only if the nemesis reports its faults, because otherwise nothing would ever end a hold.
    const keeps = faults !== undefined && (third === 0 || (third === 1 && length > 2 && isInFault));
    this.#keepers.delete(process);
    if (keeps) {
      this.#keepers.add(process);
      // Reuse the same lock to provoke a bug in which state left over from an earlier hold, such as a timer, ends the
      // current hold. A lock with a new key would have no such state.
      const own = this.#ownLocks.get(process);
      if (previous?.f === 'release' && previous.key === own) return own;
      const fresh = `held_${this.#ownKeys++}`;
      this.#ownLocks.set(process, fresh);
      return fresh;
    }
    const free = this.#late?.free(context) ?? [];
    if (free.length > 0 && random.chance(TAKEOVER_CHANCE)) {
      this.#keepers.add(process);
      return random.pick(free);
    }
    const held = [...this.#holds.values()];
    // After a fault, ask first for the locks that were held through it. They are then released soon, and fresh locks
    // are held when the next fault comes.
    const contested = held.filter(
      ({ askedSinceMs, answers }) => askedSinceMs !== undefined && answers < CONTEST.answers,
    );
    if (contested.length > 0 && !isInFault && random.chance(0.9)) return random.pick(contested).key;
    return held.length > 0 && random.chance(0.5) ? random.pick(held).key : this.#pool.take(random);
  }

  #beginHold(key: string, { process, random, timeMs, faults }: GeneratorContext): Hold {
    const ended = faults?.ended ?? 0;
    const isFirst = process === this.#processes[0];
    const dueMs =
      isFirst && faults?.kills === 0 ? Infinity : timeMs + HOLD_MS.least + HOLD_MS.spread * random.fraction();
    return {
      key,
      dueMs,
      renewalMs: isFirst || this.#thirdOf(process) > 0 ? Infinity : dueMs + STEP_MS,
      // A hold proves something only while its lease lasts.
      expiresMs: (this.#askedMs.get(process) ?? timeMs) + 0.8 * this.#leaseMs - POLL_MS,
      faultsBefore: ended,
      faultsAsked: ended,
      answers: 0,
    };
  }

  #goesOnHolding({ process, timeMs, faults }: GeneratorContext): boolean {
    const hold = this.#holds.get(process);
    if (hold === undefined || faults === undefined || timeMs >= hold.expiresMs) return false;
    if (faults.begun === hold.faultsBefore) return timeMs < hold.dueMs || faults.isInjecting;
    if (faults.begun > faults.ended) return faults.hasSteps !== true || timeMs < hold.renewalMs;
    if (hold.faultsAsked < faults.ended)
      Object.assign(hold, { faultsAsked: faults.ended, answers: 0, askedSinceMs: timeMs });
    const askedMs = timeMs - (hold.askedSinceMs ?? timeMs);
    return askedMs < (hold.answers < CONTEST.answers ? CONTEST.mostMs : CONTEST.leastMs);
  }
}
