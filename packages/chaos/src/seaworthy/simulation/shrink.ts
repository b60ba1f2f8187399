import { shrinkPlan, type ShrinkSearch, type ShrunkPlan } from '../../simulator/engine/shrink.ts';
import type { AccessLoad, Features, Plan, RunResult, SlowClients } from './plan.ts';

/** Runs a plan; resolves with null if the run gave no result. */
export type TryPlan = (plan: Plan) => Promise<RunResult | null>;

export interface ShrinkOptions {
  /** The most runs to spend. Default 200. */
  readonly maxRuns?: number;
}

/** The shortest plan that was found to violate the same property. */
export type ShrinkResult = ShrunkPlan<Plan>;

/**
 * Shrinks the plan of a failing run, keeping only the changes after which it still violates the same property. It
 * removes faults, shortens the remaining ones, and reduces features, clients, nodes, load and duration. The same
 * failure always gives the same result.
 */
export function shrink(failure: RunResult, run: TryPlan, options: ShrinkOptions = {}): Promise<ShrinkResult> {
  return shrinkPlan(failure, run, {
    ...options,
    simplify: async (search) => {
      await simplifyFeatures(search);
      await simplifySlowClients(search);
      await simplifyAccessLoad(search);
      await simplifyLoads(search);
      await simplifySite(search);
    },
  });
}

/** Tries to remove events, starting with the last one, and then tries to turn off features. */
async function simplifyFeatures(search: ShrinkSearch<Plan>): Promise<void> {
  const { features } = search.plan;
  if (features === undefined) return;
  const present = (): Features => search.plan.features ?? features;
  const keeps = (changes: Partial<Features>): Promise<boolean> =>
    search.stillFails({ features: { ...present(), ...changes } });
  for (const event of [...features.events].reverse())
    await keeps({ events: present().events.filter((other) => other !== event) });
  await keeps({ hasAccessControl: false });
  await keeps({ endpoints: 'all' });
  if (!(await keeps({ etcdClients: 0 })) && features.etcdClients > 1) await keeps({ etcdClients: 1 });
  await keeps({ nativeClients: 1 });
}

async function simplifySlowClients(search: ShrinkSearch<Plan>): Promise<void> {
  const { slowClients } = search.plan;
  if (slowClients === undefined) return;
  const present = (): SlowClients => search.plan.slowClients ?? slowClients;
  const keeps = (changes: Partial<SlowClients>): Promise<boolean> =>
    search.stillFails({ slowClients: { ...present(), ...changes } });
  for (const name of ['waiters', 'parallelCalls'] as const)
    for (const fewer of [0, 1, 3, 20])
      if (fewer < slowClients[name] && (await keeps({ [name]: fewer }))) break;
  for (const cut of slowClients.cuts) await keeps({ cuts: present().cuts.filter((other) => other !== cut) });
}

async function simplifyAccessLoad(search: ShrinkSearch<Plan>): Promise<void> {
  const { accessLoad } = search.plan;
  if (accessLoad === undefined) return;
  const present = (): AccessLoad => search.plan.accessLoad ?? accessLoad;
  const keeps = (changes: Partial<AccessLoad>): Promise<boolean> =>
    search.stillFails({ accessLoad: { ...present(), ...changes } });
  for (const event of [...accessLoad.events].reverse())
    await keeps({ events: present().events.filter((other) => other !== event) });
  if (accessLoad.settings.length > 1) await keeps({ settings: accessLoad.settings.slice(0, 1) });
}

async function simplifyLoads(search: ShrinkSearch<Plan>): Promise<void> {
  for (const period of search.plan.lostAnswers ?? [])
    await search.stillFails({
      lostAnswers: (search.plan.lostAnswers ?? []).filter((other) => other !== period),
    });
  if (search.plan.quietWork !== undefined) await search.stillFails({ quietWork: [] });
  for (const work of search.plan.quietWork ?? [])
    await search.stillFails({ quietWork: (search.plan.quietWork ?? []).filter((other) => other !== work) });
  const { keysLoad } = search.plan;
  for (const clients of [1, 2, 4])
    if (keysLoad !== undefined && clients < keysLoad.clients)
      if (await search.stillFails({ keysLoad: { ...keysLoad, clients } })) break;
  const { transactionLoad } = search.plan;
  for (const clients of [0, 1, 2, 3])
    if (transactionLoad !== undefined && clients < transactionLoad.clients)
      if (await search.stillFails({ transactionLoad: { ...transactionLoad, clients } })) break;
}

/** Tries the site without its network distance and without its slow disks, to show whether the failure needs them. */
async function simplifySite(search: ShrinkSearch<Plan>): Promise<void> {
  for (const quick of [{ regions: 1, roundTripMs: 0 }, { syncMs: 1 }]) {
    const { site } = search.plan;
    if (site === undefined || site.syncMs < (quick.syncMs ?? 0)) continue;
    await search.stillFails({ site: { ...site, ...quick } });
  }
}
