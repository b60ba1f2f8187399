import { Clock, problem, readEvent, readIndex, show } from '../../history/event.ts';
import type { HistoryEvent, RawEvent } from '../../history/event.ts';
import type { History } from '../../history/history.ts';
import { Times } from '../../history/times.ts';

type Fields = Record<string, unknown>;
export type Process = number | string | undefined;

/**
 * Numbers events and pairs invocations with completions. It is lenient, because a history of transactions may lack
 * `index`, `process` and even the invocations.
 */
export class EventPairing<Open extends { readonly call: number }> {
  readonly #nemesis: HistoryEvent[] = [];
  readonly #clock = new Clock();
  readonly #times = new Times();
  /** The open invocation of each process. A closed entry is set to `undefined`, since deleting it would be slow. */
  readonly #open = new Map<number | string, Open | undefined>();
  readonly #anonymous = new Set<Open>();
  #index = -1;

  /** Gives the next event an index that is greater than all earlier ones. Returns `undefined` for a nemesis event. */
  number(fields: Fields, raw: RawEvent): number | undefined {
    const index = Math.max(readIndex(fields, raw, 0), this.#index + 1);
    this.#index = index;
    this.#times.add(index, this.#clock.read(fields, raw));
    if (fields['process'] !== 'nemesis') return index;
    this.#nemesis.push(
      readEvent({ ...raw, value: { ...fields, f: fields['f'] ?? 'nemesis', index } }, index, this.#clock),
    );
    return undefined;
  }

  open(process: Process, open: Open, raw: RawEvent): void {
    if (process === undefined) return void this.#anonymous.add(open);
    const before = this.#open.get(process);
    if (before !== undefined) {
      const expected = `process ${show(process)} to complete one operation at a time`;
      const found = `a second invocation while the invocation at index ${before.call} is open`;
      throw problem(raw, 'ALREADY_OPEN', expected, found);
    }
    this.#open.set(process, open);
  }

  /** The open invocations without a process, the oldest first. */
  get anonymous(): ReadonlySet<Open> {
    return this.#anonymous;
  }

  /**
   * Closes and returns the invocation that a completion by this process belongs to, if there is one.
   *
   * @param chosen the invocation to close if the completion has no process. Default: the oldest invocation without a
   * process.
   */
  close(process: Process, chosen?: Open): Open | undefined {
    if (process === undefined) {
      const [open] = chosen === undefined ? this.#anonymous : [chosen];
      if (open !== undefined) this.#anonymous.delete(open);
      return open;
    }
    const open = this.#open.get(process);
    this.#open.set(process, undefined);
    return open;
  }

  /** The invocations that were never completed, in their order. */
  unfinished(): Open[] {
    const open = [...this.#open.values(), ...this.#anonymous];
    return open.filter((each) => each !== undefined).sort((a, b) => a.call - b.call);
  }

  /** The parts of the history other than its transactions. */
  background(): Pick<History<unknown, unknown>, 'nemesis' | 'time'> {
    return { nemesis: this.#nemesis, ...this.#times.asField() };
  }
}

export function readSession({ process = null }: Fields, raw: RawEvent): Process {
  if (process === null) return undefined;
  if (typeof process === 'string' || Number.isSafeInteger(process)) return process as number | string;
  throw problem(raw, 'INVALID_EVENT', '"process" to be an integer or a string', show(process), 'process');
}
