import { EnvironmentWrapper } from './environment-wrapper.ts';
import type { Environment, Link } from './environment.ts';

/** Tracks the calls to an environment that stop nodes, pause nodes and cut links, until `close` is called. */
export class TopologyWatch {
  readonly stopped = new Set<string>();
  readonly paused = new Set<string>();
  cut: readonly Link[] = [];
  readonly close: () => void;

  /**
   * `environment` must be wrapped by an `EnvironmentWrapper`. `onChange` is called at the beginning of each tracked
   * call.
   */
  constructor(environment: Environment, onChange: () => void = () => undefined) {
    const noting =
      <Argument>(change: (argument: Argument) => unknown) =>
      <Result>(call: () => Result, argument: Argument): Result => {
        change(argument);
        onChange();
        return call();
      };
    const stop = noting((node: string) => [this.stopped.add(node), this.paused.delete(node)]);
    const start = noting((node: string) => this.stopped.delete(node));
    this.close = EnvironmentWrapper.of(environment).intercept({
      'environment.kill': stop,
      'environment.shutDown': stop,
      'environment.pool.empty': stop,
      'environment.restart': start,
      'environment.replace': start,
      'environment.pool.add': start,
      'environment.pause': noting((node: string) => this.paused.add(node)),
      'environment.resume': noting((node: string) => this.paused.delete(node)),
      'environment.cut': noting((links: readonly Link[]) => (this.cut = links)),
    });
  }
}
