// Each transfer of unknown outcome can hide a loss in its two accounts, so a bank needs more accounts for more clients
// and for a longer run.
import { ChaosError } from '../../../errors.ts';
import type { Policy } from '../../nemesis/interface/policy.ts';
import { THOROUGH_MS } from '../../nemesis/planning/thorough-plan.ts';
import { findMissingAccounts, offeringAccounts } from '../../workloads/bank/bank-workload.ts';
import { builtInOptions, lineWithOptions } from '../../workloads/built-in.ts';
import { resolveWorkload } from '../../workloads/resolve-workload.ts';
import type { Experiment } from './experiment.ts';

/** Gives the bank enough accounts for this run. Throws `bad_arguments` if the test itself has chosen too few. */
export function fitAccounts(experiment: Experiment, { depth, choosesDuration }: Policy): Experiment {
  const { nemesis, concurrency, timeLimitSeconds, waive = [] } = experiment;
  const workload = resolveWorkload(experiment);
  const hasFaults = nemesis !== undefined && nemesis.names?.length !== 0;
  if (workload === undefined || !hasFaults || waive.includes('durability')) return experiment;
  const seconds = depth === 'thorough' && choosesDuration ? THOROUGH_MS / 1000 : timeLimitSeconds;
  const accounts = findMissingAccounts(workload, concurrency, seconds);
  if (accounts === undefined) return experiment;
  if (builtInOptions(workload)?.['accounts'] === undefined)
    return { ...experiment, workload: offeringAccounts(workload, accounts) };
  throw new ChaosError(
    'bad_arguments',
    `accounts: the bank has too few accounts for ${concurrency} clients and ${seconds} s of faults, because each transfer of unknown outcome can hide a loss in its two accounts. Write this line in the test file, and import workloads from @seaworthy/chaos/runner:\n  ${lineWithOptions(workload, { accounts: String(accounts) })}`,
  );
}
