import { ChaosError } from '../../errors.ts';
import { AssertionWatch } from '../assertions/assertion-watch.ts';
import type { Environment } from '../environment/environment.ts';

/**
 * Watches the assertions of a system that has no verdict. Call the returned function once the environment has stopped.
 * It rejects with `assertion_failed` if an assertion has failed, and with `environment_failed` if a failure may be lost.
 */
export function guardAssertions(environment: Environment): () => Promise<void> {
  const failures: string[] = [];
  const watch = new AssertionWatch(environment, ({ description }) => failures.push(description));
  return async () => {
    const { logs, sdk } = (await watch.finish()) ?? {};
    const losses = [...(logs?.losses ?? []), ...(sdk?.losses ?? [])];
    if (failures.length > 0) throw new ChaosError('assertion_failed', failures.join('\n'));
    if (losses.length > 0) throw new ChaosError('environment_failed', losses.join('\n'));
  };
}
