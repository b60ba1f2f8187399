import type { FaultFindings } from '../../history/event.ts';

export type Measured = Record<string, number | string | boolean>;

/** Whether a fault was seen to be in force. */
export type Evidence = {
  /** What was seen at the system under test, in one sentence. */
  readonly evidence?: string;
  readonly measured: Measured;
  /** @internal */
  readonly findings?: FaultFindings;
} & ({ readonly status: 'installed' } | { readonly status: 'indeterminate'; readonly reason: string });

export function indeterminate(reason: string, measured: Measured = {}): Evidence {
  return { status: 'indeterminate', reason, measured };
}
