import { z } from 'zod';

import { ExpiryCheck } from './expiry-check.ts';
import { ExpiryGenerator } from './expiry-generator.ts';
import { LockCheck } from './lock-check.ts';
import { LockExposureCheck } from './lock-exposure.ts';
import { KeyPool } from '../../generators/key-pool.ts';
import { LockGenerator } from './lock-generator.ts';
import { KEY_OPTIONS, parseOptions, type KeyOptions } from '../options.ts';
import { argument, yesOrNo } from '../results.ts';
import type { Workload } from '../workload.ts';

export interface LockOptions extends KeyOptions {
  /** A lock may expire this long after its `acquire` was invoked. Default: it is held until it is released. */
  readonly leaseMs?: number;
  /**
   * A lock that is not released must be free after this long without faults. The value must be between `leaseMs` and
   * 100,000. Default: locks need not expire.
   */
  readonly maxLeaseMs?: number;
}

/** The final operations must wait for a whole lease, and have two minutes in total. */
const MAX_LEASE_MS = 100_000;

const schema = z
  .strictObject({
    ...KEY_OPTIONS,
    leaseMs: z.number().positive().optional(),
    maxLeaseMs: z.number().positive().max(MAX_LEASE_MS).optional(),
  })
  .refine(({ leaseMs = Infinity, maxLeaseMs = Infinity }) => leaseMs <= maxLeaseMs, {
    path: ['maxLeaseMs'],
    message: 'requires leaseMs, and must be at least as long as leaseMs',
  });

/**
 * A new owner calls `acquire` on a lock, and then `release`, either at once or after a fault. Once it is uncertain who
 * holds a lock, the workload stops using that lock, for two reasons:
 * - An `acquire` with an unknown outcome could take effect late, and block the lock permanently.
 * - Without leases, it is not safe to repeat a `release`, which could free the lock while the next owner holds it.
 */
export function lockWorkload(given?: LockOptions): Workload {
  const options = parseOptions('lock', schema, given);
  const { operationsPerKey = 100, leaseMs = Infinity, maxLeaseMs } = options;
  const checker = { name: 'lock', start: () => new LockCheck(leaseMs) };
  return {
    name: 'lock',
    options,
    refusals: { acquire: false },
    generator: {
      start({ keys = 2, processes }) {
        const pool = new KeyPool({
          prefix: 'lock',
          separator: '_',
          keys: options.keys ?? keys,
          operationsPerKey,
        });
        return new LockGenerator(pool, processes, leaseMs);
      },
    },
    checker,
    ...(maxLeaseMs !== undefined && {
      final: { start: () => new ExpiryGenerator(leaseMs, maxLeaseMs) },
      checker: [checker, { name: 'expiry', start: () => new ExpiryCheck(maxLeaseMs) }],
    }),
    rules: [{ name: 'exposure', start: () => new LockExposureCheck(leaseMs) }],
    results: { acquire: yesOrNo, release: argument },
  };
}
