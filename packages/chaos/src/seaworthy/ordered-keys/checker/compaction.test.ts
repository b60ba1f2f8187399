import { expect, it } from 'vitest';

import { completionOf } from '../keys-generator.ts';
import { checkCompaction } from './compaction.ts';
import { keysOperationsIn } from './operations.ts';

it.each([
  ['the field `since` of a failure', { error: 'compacted: reworded', since: 7 }],
  ['the error in an old history', { error: 'compacted: revision 2 is compacted; history begins at 7' }],
])('an unrequested compaction is detected from %s', (_, failure) => {
  const head = { process: 0, time: 0, f: 'txn', key: 'a', value: null };
  const operations = keysOperationsIn([
    { ...head, index: 0, type: 'invoke', request: { do: 'txn', plan: {} } },
    { ...head, index: 1, ...completionOf({ type: 'fail', ...failure }) },
  ]);
  expect(checkCompaction(operations, 6)).toHaveLength(1);
  expect(checkCompaction(operations, 7)).toEqual([]);
});
