import { expect, it } from 'vitest';

import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import type { UnaryMethod } from '../grpc/method.ts';
import { grant } from './lease.ts';
import { electionMethods, lockMethods } from './lock.ts';
import type * as messages from './messages.ts';

interface Response {
  readonly header: messages.Header;
  readonly leader: messages.LeaderKey;
}

const name = Buffer.from('job');
const value = Buffer.from('a');

// A client that watches from the revision after an answer would otherwise miss the changes in between.
it.each(['Lock', 'Campaign', 'Leader', 'Proclaim', 'Resign'])(
  '%s is answered with the revision of its own last step',
  async (method) => {
    const { store, done } = virtualEtcd();
    const methods = { ...lockMethods(store), ...electionMethods(store) };
    const call = (which: string, request: object): Promise<Response> => {
      const { answer, request: type } = methods[which] as UnaryMethod;
      return answer(type.complete(request), ANONYMOUS, () => undefined) as Promise<Response>;
    };
    await done(grant(store, 7, 60, ANONYMOUS));
    const { leader } = await done(call('Campaign', { name, lease: 7, value }));
    const revisionOfStep: number[] = [];
    // Another client's write is applied right after each step, before the call can continue.
    const execute = store.execute.bind(store);
    store.execute = async (...step) => {
      const answer = await execute(...step);
      revisionOfStep.push(answer.revision);
      await execute({ op: 'put', key: Buffer.from('other'), value }, ANONYMOUS);
      return answer;
    };
    const { header } = await done(call(method, { name, lease: 7, value, leader }));
    expect(header).toEqual(store.header(revisionOfStep.at(-1)));
    expect(store.machine.revision).toBeGreaterThan(revisionOfStep.at(-1) as number);
  },
);
