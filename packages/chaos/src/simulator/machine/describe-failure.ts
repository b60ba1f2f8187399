import { count, describeCluster, describeFault } from '../engine/describe.ts';
import type { Violation } from '../engine/plan.ts';
import { FILES_ADVICE } from './checks/guarded-machine.ts';
import type { MachineRun } from './run-plan.ts';

const SHOWN_CALLS = 20;
/** The properties that a mistake in the clients can violate. */
const OF_CLIENTS: ReadonlySet<string> = new Set(['invariant', 'assertion', 'at-end', 'linearizability']);
/** The properties that are violated if several state machines share their files. */
const OF_FILES: ReadonlySet<string> = new Set(['state-machine', 'snapshot', 'divergence', 'batching']);

const QUIET_HINT =
  'This run has a quiet time, in which the clients pause and all clocks jump ahead. If your checks assume that nothing expires, lower maxQuietMs.';

/**
 * Builds the message of a `SimulationError`. It says what is wrong, lists likely causes, explains how to replay the
 * run, and shows the events that led to the failure.
 */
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
