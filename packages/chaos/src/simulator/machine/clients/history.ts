import { check, type Model, type Operation } from '@seaworthy/porcupine';

/** An operation while it is being recorded. */
export interface OpenOperation {
  /** An output of undefined is recorded as null, because the checker reads undefined as an unknown output. */
  complete(output: unknown): void;
  /** Removes an operation that certainly had no effect. */
  drop(): void;
}

/**
 * The checker's budget, counted in readings of its clock. It measures effort instead of time, so that a seed always
 * gets the same verdict.
 */
const CHECKER_EFFORT = 300;
const CHECKER_BYTES = 256 * 1024 * 1024;

/** The operations of one run, for the model. An operation that is neither completed nor dropped has an unknown outcome. */
export class History {
  readonly #operations = new Map<number, Operation<unknown, unknown>>();
  /**
   * The proposals that have an id, keyed by that id. The value is null if the proposal is part of an operation that was
   * started by `record`.
   */
  readonly named = new Map<string, OpenOperation | null>();
  /** The virtual time of each point on the checker's timeline. */
  readonly #times: number[] = [];
  readonly #nowMs: () => number;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  begin(client: number, input: unknown): OpenOperation {
    const id = this.#point();
    const open = { id, process: client, input: copyOf(input), output: undefined, call: id, return: Infinity };
    this.#operations.set(id, open);
    return {
      complete: (output) => {
        if (this.#operations.get(id) === open)
          this.#operations.set(id, { ...open, output: copyOf(output ?? null), return: this.#point() });
      },
      drop: () => void this.#operations.delete(id),
    };
  }

  /**
   * Returns why the history is not linearizable, and from which time on. Returns null if it is linearizable, and
   * undefined if the checker cannot tell.
   */
  judge(model: Model<unknown, unknown, unknown>): { why: string; atMs: number } | null | undefined {
    let readings = 0;
    const result = check([...this.#operations.values()], model, {
      timeLimit: CHECKER_EFFORT,
      explainTimeLimit: CHECKER_EFFORT,
      memoryLimit: CHECKER_BYTES,
      now: () => readings++,
    });
    if (result.verdict === 'valid' || result.reason === 'no-success') return null;
    if (result.verdict === 'unknown') return undefined;
    const sentence = result.partitions.flatMap(({ explanation }) => explanation?.sentence ?? [])[0];
    const times: number[] = [];
    const seconds = (point: string): string => {
      const atMs = this.#times[Number(point)] ?? 0;
      times.push(atMs);
      return (atMs / 1_000).toFixed(3);
    };
    // Reword the checker's message. It refers to processes and history indexes, but the user knows only clients and
    // times.
    const why = (sentence ?? 'no order of the operations fits the model')
      .replaceAll(/\bprocess (?=\d)/g, 'client ')
      .replaceAll(
        /\(index (\d+)–(\d+)\)/g,
        (_, from: string, to: string) => `(${seconds(from)} to ${seconds(to)} s)`,
      );
    return { why, atMs: times.length === 0 ? this.#nowMs() : Math.max(...times) };
  }

  /** Allocates the next point on the checker's timeline, on which no two events coincide. */
  #point(): number {
    return this.#times.push(this.#nowMs()) - 1;
  }
}

/** Copies a value, because an answer may refer to the state machine's state, which keeps changing. */
function copyOf(value: unknown): unknown {
  try {
    return typeof value === 'object' ? structuredClone(value) : value;
  } catch {
    return value;
  }
}
