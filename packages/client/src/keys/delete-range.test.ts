import { expect, it } from 'vitest';

import { SeaworthyError } from '../errors.ts';
import { toRange } from '../wire/index.ts';
import { deleteRange } from './delete-range.ts';
import { PLAIN, scripted } from './scripted-backend.test.support.ts';

it('deleteRange reports an unknown outcome if it fails after deleting some of the keys', async () => {
  let deletions = 0;
  const backend = scripted((action) => {
    if (action.do === 'get')
      return {
        revision: 1,
        outcome: { did: 'get', items: [], count: 5_000, next: PLAIN.key(`a${deletions}`) },
      };
    if (++deletions === 2) return { revision: 2, outcome: { did: 'delete', deleted: 5_000, previous: [] } };
    throw new SeaworthyError(deletions === 1 ? 'transaction_too_large' : 'busy', 'no');
  });
  await expect(deleteRange(backend, toRange({ prefix: 'a' }, PLAIN), {})).rejects.toMatchObject({
    code: 'busy',
    outcome: 'unknown',
    message: 'no; 5000 keys of the range were deleted before that',
  });
});
