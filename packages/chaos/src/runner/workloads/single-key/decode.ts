import type { Value } from '../../history/event.ts';
import type { SingleKeyWorkloadName } from '../workload.ts';

/** The value of the model that a stored string stands for. */
export function decode(model: SingleKeyWorkloadName, stored: string | null): Value {
  if (stored === null || model === 'kv') return stored;
  // A string that is not a number was never written. It is kept unchanged, so that it makes the history invalid.
  const isNumber =
    /^\d+$/.test(stored) || (String(Number(stored)) === stored && Number.isFinite(Number(stored)));
  return isNumber ? Number(stored) : stored;
}
