import { ChaosError, messageOf } from '../../../errors.ts';
import { awaitWithin } from '../../../util/deadline.ts';
import { formatDuration } from '../../../util/temporal.ts';
import type { Environment } from '../../environment/environment.ts';
import type { Fault } from './fault.ts';

const CALL_TIMEOUT_MS = 60_000;

/**
 * Calls a function of a fault. That function may throw synchronously or never settle. Rejects with `bad_test` if the
 * call times out.
 */
export async function callFault<Result>(
  fault: Fault,
  name: keyof Fault,
  callTimeoutMs: number | undefined,
  act: () => Result | Promise<Result>,
): Promise<Result> {
  const timeoutMs = fault.timeoutMs ?? callTimeoutMs ?? CALL_TIMEOUT_MS;
  const onExpiry = (): never => {
    const text = `the fault ${fault.name}: ${name}() did not return within ${formatDuration(timeoutMs)}`;
    throw new ChaosError('bad_test', text);
  };
  return await awaitWithin(Promise.resolve(act()), { timeoutMs, onExpiry });
}

/** The faults that cannot be injected here, by name, each with the reason. */
export async function findUnsupported(
  faults: readonly Fault[],
  environment: Environment,
  callTimeoutMs: number | undefined,
): Promise<Map<string, string>> {
  const reasons = await Promise.all(
    faults.map((fault) =>
      callFault(fault, 'unsupported', callTimeoutMs, () => fault.unsupported?.(environment)).catch(messageOf),
    ),
  );
  return new Map(
    faults.flatMap(({ name }, at) => (reasons[at] ? [[name, String(reasons[at])] as const] : [])),
  );
}
