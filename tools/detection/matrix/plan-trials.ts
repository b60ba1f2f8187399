import { DEFECTS, type Defect, type WorkloadName } from './defects.ts';
import { isDefect, type Trial, type Variant } from './trial.ts';

export interface Selection {
  readonly variants: readonly Variant[];
  readonly workloads: readonly WorkloadName[];
  readonly nodes: readonly string[];
  /** For each defect, workload and node. The correct server gets twice as many for each workload. */
  readonly seeds: number;
  readonly firstSeed: number;
  /** Whether the system has `status`; `alternate` gives it to odd seeds. */
  readonly status: 'alternate' | 'always' | 'never';
}

/** Whether the matrix runs this workload against this variant. */
export function isInMatrix(variant: Variant, workload: WorkloadName): boolean {
  return !isDefect(variant) || (DEFECTS[variant] as Defect).breaks.includes(workload);
}

export function planTrials({ variants, workloads, nodes, seeds, firstSeed, status }: Selection): Trial[] {
  const range = (length: number): number[] => Array.from({ length }, (_, offset) => firstSeed + offset);
  const placesOf = (variant: Variant): Pick<Trial, 'node' | 'seed'>[] =>
    isDefect(variant)
      ? nodes.flatMap((node) => range(seeds).map((seed) => ({ node, seed })))
      : range(2 * seeds).map((seed) => ({ node: nodes[seed % nodes.length] as string, seed }));
  return variants.flatMap((variant) =>
    workloads
      .filter((workload) => isInMatrix(variant, workload))
      .flatMap((workload) =>
        placesOf(variant).map(({ node, seed }) => {
          const hasStatus = status === 'alternate' ? seed % 2 === 1 : status === 'always';
          return { variant, workload, node, seed, hasStatus };
        }),
      ),
  );
}
