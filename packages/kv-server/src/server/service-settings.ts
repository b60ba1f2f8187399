import type { createService } from '../service/intercept/intercepted-service.ts';
import type { CompleteOptions } from './server-options.ts';

type ServiceOptions = Parameters<typeof createService>[0];

/** The options of the service that follow from the server's options alone. */
export function serviceSettings(options: CompleteOptions): Omit<ServiceOptions, 'stateMachine' | 'findUrl'> {
  const { authorise, onWarning } = options;
  return {
    clock: options.clock,
    interceptors: options.interceptors,
    onWarning,
    limits: options.limits,
    maxRequestMemoryBytes: options.maxRequestMemoryBytes,
    headroom: options.headroom,
    maxQueueDelayMs: options.maxQueueDelayMs,
    rates: options.rates,
    audit: options.audit,
    settings: options.settings,
    onInternal: (error) =>
      onWarning({ component: 'server', code: 'internal', message: 'a read failed', error }),
    forwardWrites: options.forwardProposals,
    ...(authorise === undefined ? {} : { authorise }),
  };
}
