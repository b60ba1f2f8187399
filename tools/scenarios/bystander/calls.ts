import { withDeadline } from '@seaworthy/test-support';

/** The outcomes of the calls of a load or a bystander. */
export interface Calls {
  count: number;
  slowest: { readonly kind: string; readonly ms: number };
  readonly failures: string[];
}

export function noCalls(): Calls {
  return { count: 0, slowest: { kind: '', ms: 0 }, failures: [] };
}

/** Makes a call, and adds its outcome to `calls`. A call that hangs fails after two minutes. */
export async function record(calls: Calls, kind: string, call: () => Promise<unknown>): Promise<void> {
  const began = performance.now();
  await withDeadline('an answer', call()).catch((error: unknown) =>
    calls.failures.push(`${kind}: ${String(error)}`),
  );
  const ms = performance.now() - began;
  calls.count++;
  if (ms > calls.slowest.ms) calls.slowest = { kind, ms };
}
