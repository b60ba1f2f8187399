import { z } from 'zod';

/** A fault of any kind that is going to be injected; times are milliseconds since the start. */
export interface ScheduledFault {
  readonly id: string;
  readonly startMs: number;
  readonly stopMs: number;
  /** The name of the fault, and what its `plan` returned. */
  readonly action: { readonly kind: string };
  /** The goal of the run that this fault serves. */
  readonly goal?: string | undefined;
  /** Set if the run can be valid even if this fault has no effect. */
  readonly isOptional?: boolean | undefined;
  /** If the system names two versions: how many changes of a node's version come before this fault. */
  readonly stage?: number | undefined;
  /**
   * @internal Set if the fault only fills the remaining time of the run, and is dropped once that time is over. A
   * stored plan contains only the fillers that began.
   */
  readonly isFiller?: boolean | undefined;
}

/** A kind of fault that a plan does not have. */
export interface LeftOutFault {
  readonly kind: string;
  readonly reason: string;
  /** Set if a longer run would include this kind. */
  readonly lacksTime?: boolean;
  /** @internal Set if this kind cannot apply to a system of this shape in any environment. */
  readonly neverApplies?: boolean;
}

/** The contents of `plan.json`: the faults of a run, and what is needed to inject them again. */
export interface FaultPlan {
  readonly seed: number;
  readonly nodes: readonly string[];
  readonly timeLimitSeconds: number;
  /** Set if the faults are held, and the recoveries awaited, as in a thorough run. */
  readonly isThorough?: boolean | undefined;
  readonly faults: readonly ScheduledFault[];
  /** The default faults that did not fit the system, the environment or the time. */
  readonly leftOut: readonly LeftOutFault[];
}

/** Only the planner sets `need`. A run is inconclusive unless each required kind takes effect. */
export interface FaultToPlay extends Omit<ScheduledFault, 'isOptional'> {
  readonly need: 'required' | 'optional';
}

/** The plan as the player receives it. */
export interface Plan {
  readonly faults: readonly FaultToPlay[];
  readonly leftOut: readonly LeftOutFault[];
  /** The kinds that the test asks for explicitly. They are required even if they were left out. */
  readonly named: readonly string[];
  readonly durationMs?: number;
  /** The minimum time between two faults. It applies if the policy's `gaps` is `interval`. */
  readonly gapMs?: number | undefined;
  /**
   * Set for a stored plan, which was not drawn for this run. Each of its faults must be injected for its whole length.
   */
  readonly isStored?: boolean;
}

export function toPlay({ isOptional, ...fault }: ScheduledFault): FaultToPlay {
  return { ...fault, need: isOptional === true ? 'optional' : 'required' };
}

export function toScheduled({ need, ...fault }: FaultToPlay): ScheduledFault {
  return need === 'optional' ? { ...fault, isOptional: true } : fault;
}

const faultSchema = z
  .object({
    id: z.string().min(1),
    startMs: z.number().nonnegative(),
    stopMs: z.number(),
    action: z.looseObject({ kind: z.string().min(1) }),
    goal: z.string().optional(),
    isOptional: z.boolean().optional(),
    stage: z.int().positive().optional(),
  })
  .refine(({ startMs, stopMs }) => stopMs > startMs, 'expected stopMs after startMs');

/** What all plans have in common. `parseFaultPlan` adds the fields of each kind of fault. */
export const faultPlanSchema = z.strictObject({
  seed: z.number(),
  nodes: z.array(z.string()).min(1),
  timeLimitSeconds: z.number().positive(),
  isThorough: z.boolean().optional(),
  faults: z
    .array(faultSchema)
    .refine((faults) => new Set(faults.map(({ id }) => id)).size === faults.length, 'expected each id once'),
  leftOut: z.array(z.object({ kind: z.string(), reason: z.string() })).default([]),
});
