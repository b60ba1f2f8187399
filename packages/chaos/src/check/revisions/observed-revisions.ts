/** A revision that somebody was told of, at a point of the history. */
export interface Sighting {
  readonly at: number;
  /** Nanoseconds since the start of the run. */
  readonly time: number;
  readonly revision: number;
  /** Who, in words. */
  readonly name: string;
  /** The history index of its invocation, if it has one. */
  readonly from: number | null;
}

/** Who had seen which revision when. The store never goes back, so whoever asks later must not see less. */
export class Sightings {
  /** In the order of the history, each of a higher revision than all before. */
  readonly #highest: Sighting[] = [];

  constructor(sightings: readonly Sighting[]) {
    for (const sighting of [...sightings].sort((a, b) => a.at - b.at))
      if (sighting.revision > (this.#highest.at(-1)?.revision ?? 0)) this.#highest.push(sighting);
  }

  /** The highest revision that was seen before the event of index `at`. */
  before(at: number): Sighting | null {
    const highest = this.#highest;
    let [low, high] = [0, highest.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((highest[middle] as Sighting).at < at) low = middle + 1;
      else high = middle;
    }
    return highest[low - 1] ?? null;
  }

  /** The first time that a revision of at least `revision` was seen. */
  first(revision: number): Sighting | null {
    return this.#highest.find((sighting) => sighting.revision >= revision) ?? null;
  }
}
