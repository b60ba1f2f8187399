import { expect, it } from 'vitest';

import { completionOf } from '../keys-generator.ts';
import { checkCompaction } from './compaction.ts';
import { keysOperationsIn } from './operations.ts';

it('an unrequested compaction is detected from the field `since` of a failure', () => {
  const head = { process: 0, time: 0, f: 'txn', key: 'a', value: null };
  const operations = keysOperationsIn([
    { ...head, index: 0, type: 'invoke', request: { do: 'txn', plan: {} } },
    { ...head, index: 1, ...completionOf({ type: 'fail', error: 'compacted: reworded', since: 7 }) },
  ]);
  expect(checkCompaction(operations, 6)).toHaveLength(1);
  expect(checkCompaction(operations, 7)).toEqual([]);
});
