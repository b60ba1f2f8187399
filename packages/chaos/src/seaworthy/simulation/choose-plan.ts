import { chooseClusterPlan } from '../../simulator/engine/world/choose-plan.ts';
import { chooseAccessPlan, hasAccessLoad } from './access/choose-access-plan.ts';
import { chooseLoads } from './choose-loads.ts';
import { chooseTransactionLoad } from './choose-transactions.ts';
import { chooseEpisodePlan, hasEpisodes } from './episodes/choose-episode-plan.ts';
import { chooseFeaturePlan } from './features/choose-features.ts';
import type { Plan } from './plan.ts';
import { withAnySite, withNearSite } from './site/choose-site.ts';
import { chooseSlowClientsPlan, hasSlowClients } from './slow-clients/choose-slow-clients.ts';

/**
 * Draws everything about a run from its seed. Without overrides, some seeds get plans with `features`, `slowClients`,
 * episodes or an `accessLoad`. A plan whose `faults` are given gets no sites and no `transactionLoad`.
 */
export function choosePlan(seed: number, overrides: Partial<Plan> = {}): Plan {
  const special = Object.keys(overrides).length === 0 ? chooseSpecialPlan(seed) : null;
  if (special !== null) return withNearSite(special);
  const plan = chooseOrdinaryPlan(seed, overrides);
  if (overrides.faults !== undefined) return plan;
  const transactionLoad = chooseTransactionLoad(seed);
  return { ...withAnySite(plan, overrides), ...(transactionLoad && { transactionLoad }), ...overrides };
}

function chooseSpecialPlan(seed: number): Plan | null {
  const featurePlan = chooseFeaturePlan(seed);
  if (featurePlan !== null) return featurePlan;
  if (hasSlowClients(seed)) return chooseSlowClientsPlan(seed);
  if (hasEpisodes(seed)) return chooseEpisodePlan(seed);
  return hasAccessLoad(seed) ? chooseAccessPlan(seed) : null;
}

/** Draws a plan without `features`, `slowClients`, episodes, `accessLoad`, `transactionLoad` and sites. */
export function chooseOrdinaryPlan(seed: number, overrides: Partial<Plan>): Plan {
  // The cast is safe, because the general plan draws no `limits` itself. They come from `chooseLoads` or from the
  // overrides, and so have the store's type.
  return chooseClusterPlan(seed, overrides, chooseLoads) as Plan;
}
