import { check, type Model, type Operation } from '@seaworthy/porcupine';

/** An operation while it is being recorded. */
export interface OpenOperation {
  /** Null stands for an output of undefined, which means to the checker that it is unknown. */
  complete(output: unknown): void;
  /** It has certainly had no effect. */
  drop(): void;
}

/** The checker's budget, in readings of its clock: effort, not time, so that a seed always has the same verdict. */
const CHECKER_EFFORT = 300;
const CHECKER_BYTES = 256 * 1024 * 1024;

/** The operations of one run, for the model. An operation that is neither completed nor dropped has an unknown outcome. */
export class History {
  readonly #operations = new Map<number, Operation<unknown, unknown>>();
  /** The proposals that have an id, by that id. Null: it is part of a recorded operation. */
  readonly named = new Map<string, OpenOperation | null>();
  #now = 0;

  get size(): number {
    return this.#operations.size;
  }

  begin(client: number, input: unknown): OpenOperation {
    const id = this.#now++;
    const open = { id, process: client, input: copyOf(input), output: undefined, call: id, return: Infinity };
    this.#operations.set(id, open);
    return {
      complete: (output) => {
        if (this.#operations.get(id) === open)
          this.#operations.set(id, { ...open, output: copyOf(output ?? null), return: this.#now++ });
      },
      drop: () => void this.#operations.delete(id),
    };
  }

  /** Why the history is not linearizable; null if it is, undefined if the checker cannot tell. */
  judge(model: Model<unknown, unknown, unknown>): string | null | undefined {
    let readings = 0;
    const result = check([...this.#operations.values()], model, {
      timeLimit: CHECKER_EFFORT,
      explainTimeLimit: CHECKER_EFFORT,
      memoryLimit: CHECKER_BYTES,
      now: () => readings++,
    });
    if (result.verdict !== 'invalid') return result.verdict === 'valid' ? null : undefined;
    return (
      result.partitions.flatMap(({ explanation }) => explanation?.sentence ?? [])[0] ??
      'no order of the operations fits the model'
    );
  }
}

/** An answer may be a part of the state, which goes on changing. */
function copyOf(value: unknown): unknown {
  try {
    return typeof value === 'object' ? structuredClone(value) : value;
  } catch {
    return value;
  }
}
