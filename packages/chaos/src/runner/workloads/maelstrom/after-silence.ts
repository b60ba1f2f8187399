import { z } from 'zod';

import { gen } from '../../generators/gen.ts';
import { CONVERGENCE_OPTIONS, parseOptions } from '../options.ts';
import type { Workload } from '../workload.ts';

const SILENCE_MS = 10_000;
const schema = z.strictObject({ convergenceMs: CONVERGENCE_OPTIONS.convergenceMs });

/**
 * Final reads in which each client reads only once, after a time without requests. Repeated reads would let a stale
 * reader of `seq-kv` catch up.
 */
export function readingAfterSilence(
  name: string,
  given: unknown,
): Pick<Workload, 'name' | 'options' | 'final' | 'readsEveryNode'> {
  const options = parseOptions(name, schema, given);
  return {
    name,
    options,
    final: gen.phases(gen.sleep(options.convergenceMs ?? SILENCE_MS), gen.eachProcess([{ f: 'read' }])),
    readsEveryNode: true,
  };
}
