// Waits for the system to recover between two faults. Without this wait, a later restart or election would repair a
// stuck node, and so hide the bug.
import { formatDuration } from '../../../util/temporal.ts';
import { awaitWrite } from '../interface/await-write.ts';
import { idsOf } from '../interface/nodes.ts';
import type { InjectorOptions } from './injector.ts';

/**
 * Between faults, a node gets this multiple of the usual recovery time. The wait is generous because a timeout ends the
 * faults early, and the run then tests less.
 */
const RECOVERY_FACTOR = 2;

/** The additional waits for an application, or for a system that runs jobs. */
export interface ServiceRecovery {
  /** How much longer than usual the recovery may take. */
  readonly extraMs: number;
  /** Whether the work that the system accepts from now on gets done. */
  awaitWork(timeoutMs: number): Promise<boolean>;
  /** Set only for an application. `failing` is a phrase such as `the system took no write`. */
  reportFailures?(failing: string, timeoutMs: number): Promise<void>;
}

/**
 * Resolves to false if the system has not recovered. No further faults are then injected. `isInDoubt`: a wait for a
 * write has timed out in this run, so that even a run with a time limit must wait.
 */
export async function awaitRecovery(
  options: Pick<InjectorOptions, 'run' | 'environment' | 'signal'>,
  description: string,
  services?: ServiceRecovery,
  isInDoubt = false,
): Promise<boolean> {
  const { run, signal } = options;
  if (run === undefined || run.view.run?.waived.includes('liveness') === true) return true;
  const timeoutMs = RECOVERY_FACTOR * run.recoveryMs + (services?.extraMs ?? 0);
  const wasRound = run.view.faults.all.at(-1)?.effects?.includes('overlaps-at-random') === true;
  // Wait for a new write first. Operations that began during a random round, or during a fault of an application, may
  // still be pending and about to fail.
  if ((services !== undefined || wasRound) && run.view.service.hasWrites)
    await awaitWrite(run, run.idleMs / 2);
  const failing =
    run.policy.awaitsRecovery || wasRound || isInDoubt ? await findFailing(options, timeoutMs) : undefined;
  if (failing === undefined) return (await services?.awaitWork(timeoutMs)) ?? true;
  if (signal.aborted) return false;
  if (services?.reportFailures !== undefined) await services.reportFailures(failing, timeoutMs);
  else
    run.report(
      'not_recovered',
      `the faults ended early, because ${failing} in the ${formatDuration(timeoutMs)} after "${description}"`,
    );
  return false;
}

/** Describes what still fails after `timeoutMs` without faults, such as `n2 took no write`. */
async function findFailing(
  { run, environment }: Pick<InjectorOptions, 'run' | 'environment'>,
  timeoutMs: number,
): Promise<string | undefined> {
  if (run === undefined) return undefined;
  const { view } = run;
  const members = (nodes: string[]): string[] => nodes.filter((node) => idsOf(environment).includes(node));
  const find = (): string | undefined =>
    [...view.service.subjects(members(view.writers()), members(view.silentReaders()))].find(
      ([, { takenAt, failures, last }]) =>
        takenAt >= 0 &&
        takenAt < view.faults.healedAt &&
        failures > 0 &&
        view.stalls.runningMs(last?.time ?? 0, run.now()) <= run.idleMs,
    )?.[0];
  return (await run.until(() => find() === undefined, timeoutMs, 'the system to recover'))
    ? undefined
    : find();
}
