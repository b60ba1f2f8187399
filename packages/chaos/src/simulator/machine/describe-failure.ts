import { count, describeCluster, describeFault } from '../engine/describe.ts';
import type { Violation } from '../engine/plan.ts';
import { FILES_ADVICE } from './checks/guarded-machine.ts';
import type { MachineRun } from './run-plan.ts';

const SHOWN_CALLS = 20;
/** Properties that a mistake of the clients can violate. */
const OF_CLIENTS: ReadonlySet<string> = new Set(['invariant', 'assertion', 'at-end', 'linearizability']);
/** Properties that state machines violate if they share their files. */
const OF_FILES: ReadonlySet<string> = new Set(['state-machine', 'snapshot', 'divergence', 'batching']);

const QUIET_HINT =
  'This run has a quiet time, in which the clients pause and all clocks jump ahead. If your checks assume that nothing expires, lower maxQuietMs.';

/** The message of a `SimulationError`: what is wrong, likely causes, how to replay it, and what led to it. */
export function describeFailure(
  { plan, seen, quietTimes, hasRealIo, hasStalled }: MachineRun,
  violation: Violation,
  isFromPlan: boolean,
): string {
  const { property, message, atMs } = violation;
  const hints = OF_CLIENTS.has(property)
    ? [...seen.hints.values()].map((hint) => `Likely cause: ${hint}`)
    : [];
  if (quietTimes > 0 && OF_CLIENTS.has(property)) hints.push(QUIET_HINT);
  if (hasRealIo && !hasStalled && OF_FILES.has(property)) hints.push(FILES_ADVICE);
  const before = seen.calls.filter((call) => call.atMs <= atMs);
  const calls = before.slice(-SHOWN_CALLS);
  const faults = plan.faults.filter((fault) => fault.atMs <= atMs);
  const lines = [
    ...[...faults, ...plan.events.filter((event) => event.atMs <= atMs)].map((fault) => ({
      atMs: fault.atMs,
      line: describeFault(fault),
    })),
    ...calls.map((call) => ({ atMs: call.atMs, line: `${seconds(call.atMs)}  ${call.text}` })),
  ].sort((a, b) => a.atMs - b.atMs);
  const left = before.length - calls.length;
  return [
    message,
    ...hints,
    '',
    isFromPlan
      ? `Found in the given plan, of seed ${plan.seed} (${property}).`
      : `Found with seed ${plan.seed} (${property}). Replay it with seeds: [${plan.seed}], or the shrunk run with plan: error.plan.`,
    `The shortest run found: ${describeCluster({ ...plan, faults, durationMs: Math.ceil(atMs) })}${left > 0 ? `; ${count(left, 'earlier call')} not shown` : ''}.`,
    ...lines.map(({ line }) => line),
    `${seconds(atMs)}  the failure`,
  ].join('\n');
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(3).padStart(8)} s`;
}
