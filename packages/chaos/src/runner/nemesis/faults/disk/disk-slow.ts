import type { Fault } from '../../interface/fault.ts';
import { FREEZE_FAULT, type FreezePlan, type FreezeState } from './freeze-fault.ts';

const THAWED_MS = 20;

/**
 * A node's writes stall for 50 to 500 ms at a time. The fault uses short filesystem freezes, which need no cgroup and
 * also delay buffered writes.
 */
export const diskSlow: Fault<FreezePlan, FreezeState> = {
  ...FREEZE_FAULT,
  name: 'disk-slow',
  colour: '#6b9ab8',
  plan: (context) => ({
    target: context.target(0.5),
    cycle: { frozenMs: 50 * (1 + context.random.below(10)), thawedMs: THAWED_MS },
  }),
};
