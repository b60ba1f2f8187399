import type { Action } from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { Hono } from 'hono';
import { expect, it } from 'vitest';

import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { ANONYMOUS, virtualEtcd } from '../../testing/etcd-store.ts';
import type { GrpcError } from '../grpc/status.ts';
import { only } from '../shared/store-calls.ts';
import { EtcdAlarms } from './alarms.ts';
import { EtcdHealth } from './health.ts';
import { ALARM_ACTIONS, ALARM_KINDS } from './messages.ts';

const KEY = Buffer.from('k');

function setUp() {
  const etcd = virtualEtcd();
  const { store, done } = etcd;
  const alarms = new EtcdAlarms(store, () => false);
  const ask = (action: (typeof ALARM_ACTIONS)[number], kind: (typeof ALARM_KINDS)[number], memberID = 5) =>
    done(
      alarms.answer(
        { action: ALARM_ACTIONS.indexOf(action), alarm: ALARM_KINDS.indexOf(kind), memberID },
        ANONYMOUS,
      ),
    );
  const app = new Hono();
  new EtcdHealth({ store, alarms, isVoter: () => true, readiness: () => [] }).addRoutes(app);
  const get = async (path: string): Promise<string> => await (await app.request(path)).text();
  return { ...etcd, ask, get };
}

it.each([
  ['NOSPACE', 'quota_exceeded', 'ok'],
  ['CORRUPT', 'store_corrupt', 'store_corrupt'],
] as const)(
  'the store refuses writes, but still renews leases, until every %s alarm is disarmed',
  async (kind, adding, removing) => {
    const { store, done, ask } = setUp();
    const outcomeOf = (work: Promise<unknown>): Promise<unknown> =>
      done(
        work.then(
          () => 'ok',
          (error: unknown) => (error as GrpcError).reason,
        ),
      );
    const run = (action: Action): Promise<unknown> => outcomeOf(store.transact(only(action), ANONYMOUS));
    const put = (): Promise<unknown> =>
      outcomeOf(store.execute({ op: 'put', key: KEY, value: KEY }, ANONYMOUS));
    await run({ do: 'grant', lease: 7, ttlMs: 60_000 });
    await ask('ACTIVATE', kind, 1);
    await ask('ACTIVATE', kind, 2);
    await ask('DEACTIVATE', kind, 1);
    expect(await put()).toBe(adding);
    expect(await run({ do: 'grant', lease: 0, ttlMs: 1 })).toBe(adding);
    expect(await run({ do: 'choose', ...only({ do: 'add', key: KEY, amount: 1 }) })).toBe(adding);
    expect(await run({ do: 'renew', lease: 7 })).toBe('ok');
    expect(await run({ do: 'revoke', lease: 7 })).toBe(removing);
    expect(await ask('DEACTIVATE', kind, 2)).toEqual([{ kind, member: '2' }]);
    expect(await ask('DEACTIVATE', kind, 2)).toEqual([]);
    expect(await put()).toBe('ok');
  },
);

it('the store keeps alarms in snapshots, but clears them when it is restored from a backup', async () => {
  const { store, ask } = setUp();
  await ask('ACTIVATE', 'CORRUPT');
  const copy = new KvStateMachine();
  await copy.restore(store.machine.snapshot());
  expect(copy.alarms.all).toEqual([{ kind: 'CORRUPT', member: '5' }]);
  copy.succeed(100, true);
  expect(copy.alarms.all).toEqual([]);
});

it('/health fails while no majority confirms a read, unless the caller asks for a serializable check', async () => {
  const { clock, node, respond, get } = setUp();
  node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
  node.held = true;
  const answers = Promise.all(['/health', '/readyz/linearizable_read', '/health?serializable=true'].map(get));
  await respond();
  clock.advance(5_000);
  expect(await answers).toEqual([
    '{"health":"false","reason":"RANGE ERROR:no answer within 5000 ms"}',
    '[-]linearizable_read failed: no answer within 5000 ms\n',
    '{"health":"true"}',
  ]);
});
