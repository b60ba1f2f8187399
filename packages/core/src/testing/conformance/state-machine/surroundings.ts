interface Surroundings {
  /** The time that every reading of the clock returns, in milliseconds since the epoch. */
  readonly time: number;
  /** The value that every call of `Math.random` returns. */
  readonly chance: number;
}

/** Runs `work` with a frozen clock and a constant `Math.random`. `work` must be synchronous. */
export function withStrangeSurroundings<Value>({ time, chance }: Surroundings, work: () => Value): Value {
  const { Date: realDate, performance: realPerformance } = globalThis;
  const realRandom = Math.random;
  class StrangeDate extends realDate {
    constructor(...given: unknown[]) {
      super(...((given.length === 0 ? [time] : given) as [number]));
    }
    static override now(): number {
      return time;
    }
  }
  const strangePerformance = Object.assign(Object.create(realPerformance) as typeof realPerformance, {
    now: () => time,
  });
  try {
    globalThis.Date = StrangeDate as unknown as DateConstructor;
    globalThis.performance = strangePerformance;
    Math.random = () => chance;
    return work();
  } finally {
    globalThis.Date = realDate;
    globalThis.performance = realPerformance;
    Math.random = realRandom;
  }
}
