import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import type { Entry } from '@seaworthy/core';
import type { KvServerOptions } from '@seaworthy/kv-server';

import type { ProcessContext } from '../../../simulator/engine/world/program.ts';
import type { AccessLoad } from '../plan.ts';
import { ROOT_PASSWORD } from './passwords.ts';

/**
 * The options of a server under an {@link AccessLoad}. `onApply` is called with the entries that the server is about to
 * apply.
 */
export function accessOptions(
  { rules, settings, keyBytes, capacities }: AccessLoad,
  { options, loop }: ProcessContext,
  onApply: (entries: readonly Entry[]) => void,
): Partial<KvServerOptions> {
  return {
    ...(rules !== null && { rootPassword: ROOT_PASSWORD, strictAccess: rules === 'strict' }),
    settings: options.random.pick(settings),
    limits: { ...DEFAULT_LIMITS, keyBytes },
    capacities,
    // A traced request adds a record to its entry, and every replica must skip that record.
    tracing: { ratio: 0.05, send: () => Promise.resolve() },
    watchSteps: (begin) => {
      const watch = options.watchSteps(begin);
      return (input, effects, view) => {
        watch(input, effects, view);
        for (const effect of effects) if (effect.type === 'apply' && !loop.isClosed) onApply(effect.entries);
      };
    },
  };
}
