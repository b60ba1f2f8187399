import type { CellKey, Value } from '../../values/cell.ts';

export interface MutexInput {
  readonly f: 'acquire' | 'release';
  readonly key: CellKey;
  readonly owner: Value;
}

/**
 * Whether the operation succeeded. `false` for an acquire of a held lock, or a release by someone who does not hold it.
 */
export type MutexOutput = boolean;
