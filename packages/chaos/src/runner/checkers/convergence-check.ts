import { strict as assert } from 'node:assert';

import type { CompletedOperation } from '../history/completed-operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';
import { RunnerStalls } from '../history/runner-stalls.ts';
import type { CheckerViolation } from './checker.ts';
import { KeyStates } from './key-states.ts';
import { OperationCheck } from './operation-check.ts';

/**
 * What the final reads of a key have shown so far:
 * - `open`: there was no final read yet, or a write was missing from the latest one.
 * - `complete`: the latest read lacked nothing.
 * - `lost`: a loss is proved.
 */
export type Standing = 'open' | 'complete' | 'lost';

/** A write that a read lacks. */
export interface Lack {
  /** `key` is the key under which the check stores its state, and `label` is the name that a violation shows for it. */
  readonly key: string;
  readonly label: string;
  /** The index of the write's invocation, if reads of this workload identify the missing writes. */
  readonly write: number | undefined;
}

/**
 * Checks that no write which was acknowledged or observed is lost in the end. A replica may lag, so a write that is
 * missing from a final read counts as lost only if that read began `convergenceMs` after the first final read. Until
 * then the key stays open. A key that was complete can become open again, since its reads may go to several replicas.
 * The workload decides how often a key is read.
 */
export abstract class ConvergenceCheck<State> extends OperationCheck {
  /**
   * The periods in which the runner itself was stalled, which do not count towards `convergenceMs`. A replay does not
   * see the notes that record them, so its caller sets this field.
   */
  stalls: RunnerStalls = new RunnerStalls();
  protected readonly states: KeyStates<State>;
  /** Set if the test waives durability: losses are then counted, and allowed. */
  protected mayLose = false;
  /**
   * Set if the check sees only completed operations. It must then settle no key earlier than a check of all events
   * would.
   */
  protected isReplay = false;
  /** False if a read shows only how many writes are missing, and not which. */
  protected readonly namesWrites: boolean = true;
  /** Set while {@link lacksOf} collects the missing writes. */
  #lacks: Lack[] | undefined;
  readonly #convergenceMs: number;
  readonly #standings = new Map<string, Standing>();
  /** The keys that have had a complete final read, or a proved loss. */
  readonly #judged = new Set<string>();
  #firstFinalAt: number | undefined;

  constructor(create: () => State, convergenceMs: number, ...counts: readonly string[]) {
    super('acknowledged', 'lost', ...counts);
    this.states = new KeyStates(create);
    this.#convergenceMs = convergenceMs;
  }

  override observe(event: HistoryEvent): void {
    this.mayLose ||= noteOf(event)?.run?.waived.includes('durability') === true;
    this.stalls.observe(event);
    super.observe(event);
  }

  /**
   * Processes a completed operation whose invocation was not observed. This is enough for {@link standingOf} to work.
   */
  replay(operation: CompletedOperation): void {
    this.isReplay = true;
    this.invoked?.(operation);
    this.completed(operation);
  }

  /** Replays a read, and returns the writes that would be missing if it were a final read. It settles no key. */
  lacksOf(read: CompletedOperation): Lack[] {
    assert(read.type === 'ok', 'only a successful read can lack something');
    const lacks: Lack[] = (this.#lacks = []);
    this.replay({ ...read, final: true });
    this.#lacks = undefined;
    return lacks;
  }

  /** The keys that an operation uses. */
  keysOf({ key }: CompletedOperation): string[] {
    return [key];
  }

  keys(): string[] {
    return this.states.keys();
  }

  standingOf(key: string): Standing {
    return this.#standings.get(key) ?? 'open';
  }

  /**
   * Judges a final read by the writes that it lacks. Returns whether this is the first conclusive read of its key.
   * `count` is the number of missing writes, which defaults to the number of `losses`.
   */
  protected settle(
    read: CompletedOperation,
    losses: readonly CheckerViolation[],
    count = losses.length,
  ): boolean {
    const { key } = read;
    if (this.#lacks !== undefined) {
      for (const { key: label = key, at } of losses)
        this.#lacks.push({ key, label, write: this.namesWrites ? at : undefined });
      return false;
    }
    const isEarly = this.isEarly(read);
    if (this.standingOf(key) === 'lost') return false;
    if (losses.length > 0 && isEarly) {
      this.#standings.set(key, 'open');
      return false;
    }
    this.#standings.set(key, losses.length === 0 ? 'complete' : 'lost');
    for (const loss of losses) this.findings[this.mayLose ? 'allow' : 'violation']('lost', loss);
    this.findings.count('lost', count - losses.length);
    return this.#judged.size < this.#judged.add(key).size;
  }

  /** Whether a replica may still lag at the time of this final read. */
  protected isEarly(read: CompletedOperation): boolean {
    this.#firstFinalAt ??= read.time;
    return (
      this.#convergenceMs > 0 && this.stalls.runningMs(this.#firstFinalAt, read.time) < this.#convergenceMs
    );
  }

  protected unknownReason(): string | undefined {
    const unread = this.keys().filter((key) => this.standingOf(key) === 'open');
    if (unread.length > 0)
      return `${unread.length} of the keys, such as ${unread[0]}, had no conclusive final read`;
    return this.findings.count('acknowledged', 0) === 0 ? 'no write was acknowledged' : undefined;
  }
}
