/**
 * One requirement that every implementation of a port must meet, independent of any test framework. `run` rejects if
 * the implementation does not meet it. Each case gets a fresh harness of its own.
 */
export interface ConformanceCase<Harness> {
  readonly name: string;
  run(harness: Harness): Promise<void>;
}
