import {
  chooseOrdinaryPlan,
  choosePlan,
} from '../../../../packages/chaos/src/seaworthy/simulation/choose-plan.ts';
import { chooseTransactionLoad } from '../../../../packages/chaos/src/seaworthy/simulation/choose-transactions.ts';
import { chooseFeaturePlan } from '../../../../packages/chaos/src/seaworthy/simulation/features/choose-features.ts';
import type { Plan } from '../../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import { simulate } from '../../../../packages/chaos/src/seaworthy/simulation/simulate.ts';
import { chooseSlowClientsPlan } from '../../../../packages/chaos/src/seaworthy/simulation/slow-clients/choose-slow-clients.ts';

/** The job of a process that searches seeds, passed as JSON in its first argument. */
export interface SeedSearch {
  readonly overrides: Partial<Plan>;
  /** Whether only the seeds are run whose plans have features. Otherwise every seed gets a plan without. */
  readonly needsFeatures: boolean;
  /** The same for a `transactionLoad`. */
  readonly needsTransactions: boolean;
  /** The same for episodes. */
  readonly needsEpisodes: boolean;
  /** The same for an `accessLoad`. */
  readonly needsAccessLoad: boolean;
  /** Whether every seed gets a plan with `slowClients`. */
  readonly needsSlowClients: boolean;
  /** Whether every seed gets its default plan, of whatever kind, unless one of the kinds above is needed. */
  readonly isGenerated: boolean;
  readonly from: number;
  readonly to: number;
}

/** The process's output: the first run that violated a property, or null. */
export interface Catch {
  readonly seed: number;
  readonly property: string;
  readonly message: string;
  /** Virtual time of all runs together until then. */
  readonly virtualMs: number;
  readonly wallMs: number;
}

const {
  overrides,
  needsFeatures,
  needsTransactions,
  needsEpisodes,
  needsAccessLoad,
  needsSlowClients,
  isGenerated,
  from,
  to,
} = JSON.parse(process.argv[2] ?? '{}') as SeedSearch;
const beganMs = performance.now();
let virtualMs = 0;
let caught: Catch | null = null;
for (let seed = from; seed <= to && caught === null; seed++) {
  const plan = planOf(seed);
  if (plan === null) continue;
  const { violation, virtualMs: took } = await simulate(plan);
  virtualMs += violation?.atMs ?? took;
  if (violation === null) continue;
  const wallMs = performance.now() - beganMs;
  caught = { seed, property: violation.property, message: violation.message, virtualMs, wallMs };
}
process.stdout.write(`${JSON.stringify(caught)}\n`);

function planOf(seed: number): Plan | null {
  if (needsSlowClients) return { ...chooseSlowClientsPlan(seed), ...overrides };
  if (needsFeatures) return chooseFeaturePlan(seed);
  if (needsEpisodes) return [choosePlan(seed)].find(({ lostAnswers }) => lostAnswers !== undefined) ?? null;
  if (needsAccessLoad) return [choosePlan(seed)].find(({ accessLoad }) => accessLoad !== undefined) ?? null;
  if (!needsTransactions) return isGenerated ? choosePlan(seed) : chooseOrdinaryPlan(seed, overrides);
  const transactionLoad = chooseTransactionLoad(seed);
  return transactionLoad === undefined ? null : chooseOrdinaryPlan(seed, { transactionLoad, ...overrides });
}
