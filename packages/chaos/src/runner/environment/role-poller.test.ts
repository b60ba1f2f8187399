import { expect, it } from 'vitest';

import { pauseFor } from '../../util/pause-for.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import { pollRoles } from './role-poller.ts';
import type { SystemUnderTest } from './system.ts';

useVirtualTime();

function leaderThatTakes(latencyMs: number) {
  const status: SystemUnderTest['status'] = async (_, signal) => {
    await pauseFor(latencyMs, signal);
    signal.throwIfAborted();
    return { node: 'n1', role: 'leader', term: 1 };
  };
  const environment = { system: { status } as SystemUnderTest, nodes: [{ id: 'n1', clientUrl: '' }] };
  return async () => {
    const begin = performance.now();
    const { leader } = await pollRoles(environment);
    return [leader?.node, Math.round(performance.now() - begin)];
  };
}

it('the role poller raises its timeout for a node that is consistently slow', async () => {
  const poll = leaderThatTakes(1000);
  expect([await poll(), await poll(), await poll(), await poll()]).toEqual([
    [undefined, 400],
    [undefined, 400],
    [undefined, 400],
    ['n1', 1000],
  ]);
});

it('the role poller never waits long for a node that is paused', async () => {
  const poll = leaderThatTakes(3_600_000);
  for (let count = 0; count < 10; count++) expect(await poll()).toEqual([undefined, 400]);
});
