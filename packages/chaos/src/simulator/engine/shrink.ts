import { leaveOut } from '../../util/leave-out.ts';
import type { ClusterPlan, ClusterRunResult, Fault, LinkQuality, Violation } from './plan.ts';

/** Runs a plan; resolves with null if the run gave no result. */
type Run<Plan extends ClusterPlan> = (plan: Plan) => Promise<ClusterRunResult<Plan> | null>;

/** The search for a shorter plan, as the `simplify` callback sees it. */
export interface ShrinkSearch<Plan extends ClusterPlan> {
  /** The shortest failing plan so far. */
  readonly plan: Plan;
  /** Whether the changed plan still violates the same property; if so, it becomes the current plan. */
  stillFails(changes: Partial<Plan> | Partial<ClusterPlan>): Promise<boolean>;
}

export interface ShrinkPlanOptions<Plan extends ClusterPlan> {
  /**
   * Tries simpler values for the fields that the caller has added to the plan. Called once in every pass of the search.
   */
  readonly simplify?: (search: ShrinkSearch<Plan>) => Promise<void>;
  /** The most runs to spend. Default 200. */
  readonly maxRuns?: number;
}

/** The shortest plan that was found to violate the same property. */
export interface ShrunkPlan<Plan extends ClusterPlan> {
  readonly plan: Plan;
  readonly violation: Violation;
  readonly traceHash: string;
  /** The number of runs that were spent on shrinking. */
  readonly runs: number;
  /** Whether shrinking reached a minimum before it used up its runs. */
  readonly complete: boolean;
}

const PERFECT: Pick<LinkQuality, 'loss' | 'duplication' | 'reordering'> = {
  loss: 0,
  duplication: 0,
  reordering: 0,
};

/**
 * Shrinks the plan of a failing run by delta debugging (Zeller and Hildebrandt, 2002), keeping only the changes after
 * which it still violates the same property. It removes faults, shortens the remaining ones, and reduces clients,
 * nodes, load and duration. The same failure always gives the same result.
 */
export async function shrinkPlan<Plan extends ClusterPlan>(
  failure: ClusterRunResult<Plan>,
  run: Run<Plan>,
  options: ShrinkPlanOptions<Plan> = {},
): Promise<ShrunkPlan<Plan>> {
  if (failure.violation === null) throw new TypeError('expected a run that violated a property');
  const search = new Shrinker(
    failure.plan,
    failure.violation,
    failure.traceHash,
    run,
    options.maxRuns ?? 200,
  );
  for (let before: Plan | null = null; before !== search.plan && !search.isExhausted;) {
    before = search.plan;
    await search.cutAtViolation();
    await search.leaveOutFaults();
    await search.cutAtViolation();
    await options.simplify?.(search);
    await search.simplifyWorld();
    await search.shortenFaults();
  }
  const { plan, violation, traceHash, runs } = search;
  return { plan, violation, traceHash, runs, complete: !search.isExhausted };
}

class Shrinker<Plan extends ClusterPlan> implements ShrinkSearch<Plan> {
  plan: Plan;
  violation: Violation;
  traceHash: string;
  runs = 0;
  readonly #run: Run<Plan>;
  readonly #maxRuns: number;
  /** Plans already tried; later passes would otherwise repeat them. */
  readonly #tried = new Set<string>();

  constructor(plan: Plan, violation: Violation, traceHash: string, run: Run<Plan>, maxRuns: number) {
    this.plan = plan;
    this.violation = violation;
    this.traceHash = traceHash;
    this.#run = run;
    this.#maxRuns = maxRuns;
  }

  get isExhausted(): boolean {
    return this.runs >= this.#maxRuns;
  }

  async stillFails(changes: Partial<Plan> | Partial<ClusterPlan>): Promise<boolean> {
    const candidate: Plan = { ...this.plan, ...changes };
    const key = JSON.stringify(candidate);
    if (this.isExhausted || this.#tried.has(key) || key === JSON.stringify(this.plan)) return false;
    this.#tried.add(key);
    this.runs++;
    const result = await this.#run(candidate);
    const violation = result?.violation;
    if (result === null || violation?.property !== this.violation.property) return false;
    this.plan = candidate;
    this.violation = violation;
    this.traceHash = result.traceHash;
    return true;
  }

  /**
   * Drops everything after the violation. If only the final checks found the violation, tries shorter runs.
   */
  async cutAtViolation(): Promise<void> {
    const endMs = Math.ceil(this.violation.atMs) + 1;
    const faults = this.plan.faults.filter(({ atMs }) => atMs < endMs);
    if (endMs < this.plan.durationMs) await this.stillFails({ durationMs: endMs, faults });
    else if (faults.length < this.plan.faults.length) await this.stillFails({ faults });
    for (const part of [1 / 4, 1 / 2, 3 / 4]) {
      const durationMs = Math.ceil(this.plan.durationMs * part);
      const sooner = this.plan.faults.filter(({ atMs }) => atMs < durationMs);
      if (await this.stillFails({ durationMs, faults: sooner })) break;
    }
  }

  /** Removes large groups of faults first, then smaller ones, down to single faults. */
  async leaveOutFaults(): Promise<void> {
    await leaveOut(
      this.plan.faults,
      (faults) => this.stillFails({ faults }),
      () => this.isExhausted,
    );
  }

  async simplifyWorld(): Promise<void> {
    const { link } = this.plan;
    await this.stillFails({ link: { ...link, ...PERFECT } });
    for (const name of ['loss', 'duplication', 'reordering'] as const)
      if (this.plan.link[name] > 0) await this.stillFails({ link: { ...this.plan.link, [name]: 0 } });
    if (this.plan.spares > 0) await this.stillFails({ spares: 0 });
    await this.#least('size');
    await this.#least('clients');
    await this.#least('keys');
    for (let rate = this.plan.operationsPerSecond / 2; rate >= 1; rate /= 2)
      if (!(await this.stillFails({ operationsPerSecond: rate }))) break;
  }

  /**
   * Reduces a field to the smallest value with which the plan still fails. Values are tried from 1 upwards, because
   * small plans run fastest.
   */
  async #least(name: 'size' | 'clients' | 'keys'): Promise<void> {
    for (let value = 1; value < this.plan[name]; value++)
      if (await this.stillFails({ [name]: value })) return;
  }

  async shortenFaults(): Promise<void> {
    for (let position = 0; position < this.plan.faults.length; position++) {
      await this.#isolateFewer(position);
      for (;;) {
        const shorter = shorten(this.plan.faults[position] as Fault);
        if (shorter === null || !(await this.#replaceFault(position, shorter))) break;
      }
    }
  }

  /** For a fault that hits several nodes, tries to remove some of its targets. */
  async #isolateFewer(position: number): Promise<void> {
    for (let target = 0; ;) {
      const fault = this.plan.faults[position] as Fault;
      const fewer = withoutTarget(fault, target);
      if (fewer === null) return;
      if (!(await this.#replaceFault(position, fewer))) target++;
    }
  }

  #replaceFault(position: number, fault: Fault): Promise<boolean> {
    return this.stillFails({ faults: this.plan.faults.map((old, at) => (at === position ? fault : old)) });
  }
}

/** Faults are not shortened below this duration. */
const SHORT_MS = 10;

function shorten(fault: Fault): Fault | null {
  if (!('forMs' in fault) || fault.forMs <= SHORT_MS) return null;
  return { ...fault, forMs: Math.floor(fault.forMs / 2) };
}

/** Returns the fault without its target at `position`. Returns null if no further target can be removed. */
function withoutTarget(fault: Fault, position: number): Fault | null {
  const without = <Item>(items: readonly Item[]): Item[] => items.filter((_, at) => at !== position);
  switch (fault.type) {
    case 'partition':
      return fault.isolate.length > 1 && position < fault.isolate.length
        ? { ...fault, isolate: without(fault.isolate) }
        : null;
    case 'crash':
      return fault.nodes.length > 1 && position < fault.nodes.length
        ? { ...fault, nodes: without(fault.nodes) }
        : null;
    default:
      return null;
  }
}
