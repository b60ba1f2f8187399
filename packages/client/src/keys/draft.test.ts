import { expect, it } from 'vitest';

import { Draft } from './draft.ts';
import { transactOptimistically } from './optimistic.ts';
import { found, PLAIN, scripted } from './scripted-backend.test.support.ts';
import { TransactionDeadline } from './transaction-deadline.ts';

it('a transaction makes all its reads at one revision, even if they start concurrently', async () => {
  const asked: number[] = [];
  const backend = scripted((action) => {
    if (action.do === 'get') asked.push(action.revision);
    return { revision: 6 + asked.length, outcome: found() };
  });
  await transactOptimistically(
    backend,
    PLAIN,
    (tx) => Promise.all([tx.get('a'), tx.get('b'), tx.get('c')]),
    {},
  );
  expect(asked).toEqual([0, 7, 7]);
});

it('a transaction reads back the value that was put, even if the caller has changed the buffer since', async () => {
  const backend = scripted(() => expect.unreachable());
  const draft = new Draft(backend, PLAIN, new TransactionDeadline(backend, {}));
  const buffer = Buffer.from('[1]');
  draft.put('a', buffer);
  buffer.write('[2]');
  expect((await draft.get('a'))?.json()).toEqual([1]);
});
