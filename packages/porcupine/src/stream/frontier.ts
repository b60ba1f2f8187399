import type { HeapWatch } from '../heap-watch.ts';
import { ILLEGAL, stepModel } from '../model.ts';
import type { Illegal, Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { stateBytes } from '../state-bytes.ts';

/** An operation that has been called. It owns its bit for as long as it is pending. */
export interface Pending<I, O> {
  readonly operation: Operation<I, O>;
  bit: bigint;
}

/**
 * The average number of model steps that one return may cost, which is about half a millisecond. `OVERDRAFT` is the
 * number of steps by which this budget may be exceeded.
 */
const STEPS_PER_RETURN = 5_000;
const OVERDRAFT = 1_000_000;

/**
 * The configurations of a key are held in three copies: the current set, and the sets at the two anchors that
 * explanations start from.
 */
const COPIES = 3;

/** The memory that the frontiers of all keys share. */
export interface FrontierMemory {
  freeBytes: number;
  readonly heap: HeapWatch;
}

/** One possible configuration of the object: its state, and which pending operations have taken effect. */
export interface Config<S> {
  readonly state: S;
  readonly taken: bigint;
}

/**
 * A configuration that is reached while handling a return, with the operations of unknown outcome that are worth trying
 * next.
 */
interface Place<S, I, O> extends Config<S> {
  readonly optional: readonly Pending<I, O>[];
}

/**
 * The result of handling a return: at least one configuration is still possible, no configuration is possible, or there
 * are more configurations than the limit allows.
 */
export type Step = 'possible' | 'impossible' | 'too many';

/**
 * Tracks, event by event, every configuration that the history so far can have produced. This is just-in-time
 * linearization (Lowe, "Testing for linearizability", 2017). An operation is linearized only when an operation that is
 * returning needs it, and an operation that has returned is forgotten. Operations of unknown outcome may be linearized
 * at any time after their call, or never.
 *
 * The result is exact, provided that the outputs of all pending operations are known whenever one of them returns.
 */
export class Frontier<S, I, O> {
  readonly #model: Model<S, I, O>;
  readonly #limit: number;
  readonly #memory: FrontierMemory;
  #configs: readonly Config<S>[];
  /** The bytes of the shared memory that the configurations use. */
  #bytes = 0;
  #pending: Pending<I, O>[] = [];
  #readOnly = new Set<Pending<I, O>>();
  #optional = new Set<Pending<I, O>>();
  #bits = 0n;
  /** Steps that may still be spent. */
  #credit = OVERDRAFT;
  readonly #free: bigint[] = [];

  constructor(model: Model<S, I, O>, limit: number, memory: FrontierMemory) {
    this.#memory = memory;
    this.#model = model;
    this.#limit = limit;
    this.#configs = [{ state: model.init(), taken: 0n }];
  }

  get configs(): readonly Config<S>[] {
    return this.#configs;
  }

  /** The pending operations, in the order of their calls. */
  get pending(): readonly Pending<I, O>[] {
    return this.#pending;
  }

  /** Records that an operation has been called. */
  call(operation: Operation<I, O>): Pending<I, O> {
    const bit = this.#free.pop() ?? 1n << this.#bits++;
    const pending = { operation, bit };
    this.#pending.push(pending);
    return pending;
  }

  /** Records the output of an operation, or that it will stay unknown. Must be called before the next return. */
  resolve(pending: Pending<I, O>, isOptional: boolean): void {
    const { input, output } = pending.operation;
    const isReadOnly = this.#model.hints?.readOnly?.(input, output) === true;
    if (isOptional && isReadOnly) this.forget(pending);
    else if (isOptional) this.#optional.add(pending);
    else if (isReadOnly) this.#readOnly.add(pending);
  }

  /** Drops an operation that did not happen. No configuration has linearized it. */
  forget(pending: Pending<I, O>): void {
    this.#pending = this.#pending.filter((other) => other !== pending);
    this.#readOnly.delete(pending);
    this.#free.push(pending.bit);
  }

  /**
   * Handles the return of an operation, after which every configuration has linearized it. If the result is `too many`,
   * nothing has changed.
   */
  return(pending: Pending<I, O>): Step {
    this.#credit = Math.min(OVERDRAFT, this.#credit + STEPS_PER_RETURN);
    const found = this.#explore(pending);
    if (found === undefined) return 'too many';
    this.#configs = found;
    this.#account();
    this.forget(pending);
    this.#forgetSpent();
    return this.#configs.length === 0 ? 'impossible' : 'possible';
  }

  /**
   * Updates the memory use. The object needs one state in any case, so only the additional states count towards the
   * limit.
   */
  #account(): void {
    const [first, ...others] = this.#configs;
    const bytes = COPIES * others.reduce((sum, { state }) => sum + stateBytes(state, first?.state), 0);
    this.#memory.freeBytes += this.#bytes - bytes;
    this.#bytes = bytes;
  }

  /**
   * Finds all configurations in which the operation is linearized. Any number of other operations may be linearized
   * before it, and shorter sequences are tried first.
   */
  #explore(pending: Pending<I, O>): Config<S>[] | undefined {
    const optional = [...this.#optional];
    const completed = this.#pending.filter((other) => !this.#optional.has(other));
    const bits = optional.reduce((all, { bit }) => all | bit, 0n);
    const found = new ConfigSet(this.#model, bits);
    const seen = new ConfigSet(this.#model, bits);
    let level = this.#configs.map((config): Place<S, I, O> => ({ ...this.#settle(config), optional }));
    let bytes = 0;
    while (level.length > 0) {
      const next: Place<S, I, O>[] = [];
      for (const place of level) {
        if (!seen.add(place)) continue;
        if (seen.size > this.#limit || this.#credit < 0) return undefined;
        const { state, taken } = place;
        if ((taken & pending.bit) !== 0n) found.add({ state, taken: taken ^ pending.bit });
        else {
          const known = next.length;
          for (const config of this.#takeCompleted(place, completed)) next.push({ ...config, optional });
          next.push(...this.#takeOptional(place, optional));
          for (let at = known; at < next.length; at++) bytes += stateBytes(next[at]!.state, state);
          if (bytes > Math.max(0, this.#memory.freeBytes) || this.#memory.heap.poll()) return undefined;
        }
      }
      level = next;
    }
    return found.thriftiest();
  }

  *#takeCompleted({ state, taken }: Config<S>, completed: readonly Pending<I, O>[]): Generator<Config<S>> {
    for (const pending of completed) {
      if ((taken & pending.bit) !== 0n) continue;
      const after = this.#step(state, pending);
      if (after !== ILLEGAL) yield this.#settle({ state: after, taken: taken | pending.bit });
    }
  }

  /**
   * Tries each operation of unknown outcome as the next step. If two such operations would be taken in a row, the
   * second is skipped when it would have the same result without the first. If the first made a read-only operation
   * legal, however, any operation may follow.
   */
  *#takeOptional(place: Place<S, I, O>, optional: readonly Pending<I, O>[]): Generator<Place<S, I, O>> {
    const { state, taken } = place;
    const effects: Config<S>[] = [];
    const dependent: Pending<I, O>[] = [];
    for (const pending of place.optional) {
      if ((taken & pending.bit) !== 0n) continue;
      const { input, output } = pending.operation;
      const after = this.#step(state, pending);
      const changes = after !== ILLEGAL && !isSame(this.#model, after, state);
      if (changes) effects.push({ state: after, taken: taken | pending.bit });
      if (!changes || this.#model.hints?.landsOn?.(input, output) === undefined) dependent.push(pending);
    }
    for (const effect of effects) {
      const settled = this.#settle(effect);
      yield { ...settled, optional: settled.taken === effect.taken ? dependent : optional };
    }
  }

  /**
   * Linearizes the read-only operations that are legal now. Nothing is lost by this, because they would not change the
   * state later either.
   */
  #settle({ state, taken }: Config<S>): Config<S> {
    for (const pending of this.#readOnly) {
      const { bit } = pending;
      if ((taken & bit) === 0n && this.#step(state, pending) !== ILLEGAL) taken |= bit;
    }
    return { state, taken };
  }

  #step(state: S, { operation }: Pending<I, O>): S | Illegal {
    this.#credit -= 1;
    return stepModel(this.#model, state, operation);
  }

  /** Drops the operations of unknown outcome that every configuration has already linearized. */
  #forgetSpent(): void {
    for (const pending of this.#optional) {
      const { bit } = pending;
      if (this.#configs.length === 0 || !this.#configs.every(({ taken }) => (taken & bit) !== 0n)) continue;
      this.#configs = this.#configs.map(({ state, taken }) => ({ state, taken: taken ^ bit }));
      this.#optional.delete(pending);
      this.forget(pending);
    }
  }
}

type Comparison<S> = Pick<Model<S, never, never>, 'equal' | 'hash'>;

function isSame<S>(model: Comparison<S>, a: S, b: S): boolean {
  return model.equal === undefined ? Object.is(a, b) : model.equal(a, b);
}

/**
 * A set of configurations. It omits a configuration if another one reached the same point with fewer operations of
 * unknown outcome. Anything that can follow the omitted configuration can also follow the one that is kept.
 */
class ConfigSet<S> {
  size = 0;
  readonly #model: Comparison<S>;
  /** The bits of operations of unknown outcome. */
  readonly #optional: bigint;
  /** The configurations, grouped by the hash of their state, or by the state itself if it is a primitive. */
  readonly #groups = new Map<unknown, { readonly state: S; readonly taken: bigint[] }[]>();

  constructor(model: Comparison<S>, optional: bigint) {
    this.#model = model;
    this.#optional = optional;
  }

  /** Adds a configuration. Returns false if a configuration in the set already makes it redundant. */
  add({ state, taken }: Config<S>): boolean {
    const group = this.#groupOf(state);
    if (group.some((other) => this.#isAsThrifty(other, taken))) return false;
    group.push(taken);
    this.size += 1;
    return true;
  }

  thriftiest(): Config<S>[] {
    return [...this.#groups.values()]
      .flat()
      .flatMap(({ state, taken: group }) =>
        group
          .filter((taken) => !group.some((other) => other !== taken && this.#isAsThrifty(other, taken)))
          .map((taken) => ({ state, taken })),
      );
  }

  #isAsThrifty(a: bigint, b: bigint): boolean {
    return (a & ~this.#optional) === (b & ~this.#optional) && (a & b) === a;
  }

  #groupOf(state: S): bigint[] {
    const { equal, hash } = this.#model;
    const key = equal === undefined ? state : (hash?.call(this.#model, state) ?? 0);
    let groups = this.#groups.get(key);
    if (groups === undefined) this.#groups.set(key, (groups = []));
    let group = groups.find((other) => isSame(this.#model, other.state, state));
    if (group === undefined) groups.push((group = { state, taken: [] }));
    return group.taken;
  }
}
