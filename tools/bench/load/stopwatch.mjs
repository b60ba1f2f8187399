/**
 * A target that times operations from their actual start, not their scheduled start. At a low rate, a late timer would
 * add as much latency as a fast system needs for the whole operation, and all systems would look alike.
 */
export class Stopwatch {
  #target;
  /** The durations of the successful operations in milliseconds, by kind of operation. */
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
