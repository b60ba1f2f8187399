import type { Verdict } from '../../../../packages/chaos/src/runner/verdict/results.ts';
import { DEFECTS, type Defect, type DefectName, type WorkloadName } from './defects.ts';
import type { ClusterSettings, Failover } from './server/settings.ts';

export const NODES = ['n1', 'n2', 'n3'] as const;

/** The server without a defect, with each kind of failover that the defects use. */
export const CORRECT = {
  correct: 'fast',
  'correct-slow-failover': 'slow',
  'correct-no-failover': 'never',
} as const satisfies Record<string, Failover>;

export type Variant = DefectName | keyof typeof CORRECT;

export const VARIANTS = [...Object.keys(CORRECT), ...Object.keys(DEFECTS)] as readonly Variant[];

/** One run of the matrix. */
export interface Trial {
  readonly variant: Variant;
  readonly workload: WorkloadName;
  /** The defective node. In a correct cluster, this is the primary. */
  readonly node: string;
  readonly seed: number;
  /** Whether the description of the system has `status`. */
  readonly hasStatus: boolean;
}

export function isDefect(variant: Variant): variant is DefectName {
  return variant in DEFECTS;
}

/** Whether the matrix runs this workload against this variant. */
export function isInMatrix(variant: Variant, workload: WorkloadName): boolean {
  return !isDefect(variant) || (DEFECTS[variant] as Defect).breaks.includes(workload);
}

export function expectedOf({ variant }: Pick<Trial, 'variant'>): Verdict {
  return isDefect(variant) ? 'invalid' : 'valid';
}

export function clusterOf({ variant, node }: Pick<Trial, 'variant' | 'node'>): ClusterSettings {
  if (!isDefect(variant)) return { primary: node, failover: CORRECT[variant] };
  const { on, failover } = DEFECTS[variant];
  const next = NODES[(NODES.findIndex((id) => id === node) + 1) % NODES.length] as string;
  return { primary: on === 'primary' ? node : next, failover, defect: { name: variant, node } };
}
