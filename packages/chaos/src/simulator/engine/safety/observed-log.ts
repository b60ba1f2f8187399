import type { Observation } from '../plan.ts';

/** A copy of the terms of a node's stored entries, updated incrementally from the end of its log. */
export class ObservedLog {
  #first: number;
  #terms: number[];

  constructor({ firstStored, last, termAt }: Observation) {
    this.#first = firstStored;
    this.#terms = Array.from({ length: last - firstStored + 1 }, (_, position) =>
      Number(termAt(firstStored + position)),
    );
  }

  get first(): number {
    return this.#first;
  }

  get last(): number {
    return this.#first + this.#terms.length - 1;
  }

  at(index: number): number | undefined {
    return this.#terms[index - this.#first];
  }

  /**
   * Updates the copy. Returns the lowest index that was removed or replaced (`replaced`), and the lowest index that is
   * new (`changed`). Either may be null. Only a suffix of a log ever changes, so the search runs backwards from the end
   * until it finds a matching entry.
   */
  follow({ firstStored, last, termAt }: Observation): {
    readonly replaced: number | null;
    readonly changed: number | null;
  } {
    if (firstStored > this.last + 1) {
      this.#first = firstStored;
      this.#terms = Array.from({ length: last - firstStored + 1 }, (_, position) =>
        Number(termAt(firstStored + position)),
      );
      return { replaced: null, changed: last >= firstStored ? firstStored : null };
    }
    if (firstStored > this.#first) {
      this.#terms = this.#terms.slice(firstStored - this.#first);
      this.#first = firstStored;
    }
    const before = this.last;
    let same = Math.min(before, last);
    while (same >= this.#first && termAt(same) !== this.at(same)) same--;
    this.#terms.length = Math.max(0, same - this.#first + 1);
    for (let index = same + 1; index <= last; index++) this.#terms.push(Number(termAt(index)));
    return { replaced: same < before ? same + 1 : null, changed: same < last ? same + 1 : null };
  }
}
