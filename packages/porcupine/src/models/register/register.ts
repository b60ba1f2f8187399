import { uniqueWrites } from '../../fast/unique-writes.ts';
import type { HistoryCodec } from '../../history/history.ts';
import type { Model } from '../../model.ts';
import { stepCell } from '../../values/cell.ts';
import type { CellInput, CellOutput, CellState } from '../../values/cell.ts';
import { cellCodec } from './codec.ts';
import { cellHints } from './hints.ts';
import { explainCell } from './reasons.ts';
import { partitionByKey } from '../partition-by-key.ts';
import { describeOperation, describeState } from '../../values/words.ts';

/** A model that can also read its operations from a recorded history. */
export type CellModel = Model<CellState, CellInput, CellOutput> & HistoryCodec<CellInput, CellOutput>;

/**
 * Registers with `read`, `write` and `cas`. In a history with keys, each key is a separate register. A history without
 * keys has a single register. A register holds `null` until it is written.
 */
export const register: CellModel = {
  name: 'register',
  init: () => null,
  step: stepCell,
  partition: partitionByKey,
  describe: describeOperation,
  describeState,
  hints: cellHints,
  fastPaths: [uniqueWrites],
  explain: explainCell,
  ...cellCodec({
    functions: { read: 'read', get: 'read', write: 'write', put: 'write', cas: 'cas' },
    keyRequired: false,
  }),
};
