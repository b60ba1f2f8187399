/**
 * A target that times operations from their real start. At a low rate, a timer that fires late would add as much to the
 * scheduled latency as a fast system needs, and make all systems look alike.
 */
export class Stopwatch {
  #target;
  /** Milliseconds of the operations that succeeded, by their kind. */
  times = {};

  constructor(target) {
    this.#target = target;
  }

  async open(signal) {
    const connection = await this.#target.open(signal);
    return {
      start: (operation, done) => {
        const times = (this.times[operation.kind] ??= []);
        const began = performance.now();
        connection.start(operation, (error) => {
          if (error === null) times.push(performance.now() - began);
          done(error);
        });
      },
      close: () => connection.close(),
    };
  }
}
