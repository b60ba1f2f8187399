import { SeededRandom } from '@seaworthy/core/testing';
import { share } from '@seaworthy/test-support';
import { expect, it, vi } from 'vitest';

import { GATEWAY_PATHS } from '../api/etcd/gateway.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { startAlone } from '../testing/server-cluster.ts';

/** Each of these strings is also valid base64. */
const TEXTS = ['', 'AA==', 'YQ==', 'Yg==', '/w==', 'root', 'x'.repeat(132), 'x'.repeat(5_000)];
const NUMBERS = [0, 0, 1, 2, -1, 2 ** 31, 9e9, Number.MAX_SAFE_INTEGER];
const LONG_NUMBERS = [...NUMBERS, '9223372036854775807', '-9223372036854775808'];
/** The routes that are not tested, because they block, contact other hosts, or would lock the test out. */
const LEFT_OUT = /watch|observe|campaign|lock\/lock|cluster|transfer|auth\/enable/;
const ROUNDS = share(15);

type Call = readonly [method: string, path: string, body?: object];

function etcdCalls(random: SeededRandom): Call[] {
  const some = (names: string, values: readonly unknown[], chance: number): object =>
    Object.fromEntries(
      names
        .split(' ')
        .filter(() => random.chance(chance))
        .map((name) => [name, random.pick(values)]),
    );
  const fields = (): object => ({
    ...some('key name role user value', TEXTS, 0.9),
    ...some('range_end password', TEXTS, 0.4),
    ...some('ID TTL lease limit revision rev version mod_revision max_create_revision', LONG_NUMBERS, 0.3),
    ...some('prev_kv ignore_value ignore_lease count_only keys_only keys', [true], 0.15),
    ...some('target result sort_order sort_target permType', [0, 1, 2, 4, 99], 0.2),
  });
  const operations = (): object[] =>
    [1, 2].map(() => ({ [random.pick(['request_put', 'request_range', 'request_delete_range'])]: fields() }));
  return Object.keys(GATEWAY_PATHS)
    .filter((path) => !LEFT_OUT.test(path))
    .map((path) => [
      'POST',
      `/v3/${path}`,
      {
        ...fields(),
        perm: fields(),
        leader: fields(),
        compare: [fields()],
        success: operations(),
        failure: operations(),
      },
    ]);
}

function ownCalls(random: SeededRandom): Call[] {
  const text = (): string => random.pick(TEXTS);
  const name = (): string => encodeURIComponent(text());
  const number = (): number => random.pick(NUMBERS);
  const actions = [
    { grant: number(), lease: number() },
    { put: text(), value: text(), lease: number() },
    { increment: text(), by: number() },
    { get: { from: text() }, limit: number(), revision: number() },
    { delete: { prefix: text() } },
    { renew: number() },
    { revoke: number() },
    { compact: number() },
  ];
  return [
    ...actions.map((action): Call => [
      'POST',
      '/v1/txn',
      { then: random.chance(0.5) ? [action] : [action, random.pick(actions)] },
    ]),
    ['POST', '/v1/leases', { ttlMs: Number.MAX_SAFE_INTEGER }],
    ['GET', `/v1/kv?from=${name()}&limit=${number()}&revision=${number()}`],
    ['POST', '/v1/roles', { name: text(), permissions: [{ prefix: text(), access: 'read' }] }],
    ['POST', '/v1/users', { name: text(), roles: [text()] }],
    ['POST', '/v1/tokens', { user: text(), ttlMs: number(), note: text() }],
    ...['users', 'roles', 'tokens'].map((kind): Call => ['DELETE', `/v1/${kind}/${name()}`]),
  ];
}

it('the server answers requests with empty, long and extreme values, and can read its snapshots afterwards', async ({
  onTestFinished,
}) => {
  const apply = vi.spyOn(KvStateMachine.prototype, 'apply');
  const server = await startAlone();
  onTestFinished(() => server.end());
  const random = new SeededRandom(1);
  for (let round = 0; round < ROUNDS; round++) {
    for (const [method, path, given] of [...etcdCalls(random), ...ownCalls(random)]) {
      const body = given === undefined ? null : JSON.stringify(given);
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(server.clientUrl + path, { method, headers, body });
      const answer = await response.text();
      // Status 500 is allowed only for refused election requests, which etcd also answers with that status.
      if (response.status >= 500)
        expect.soft(answer, `${path} ${body?.slice(0, 300)}`).toContain('election: no');
    }
    const machine = apply.mock.contexts[0] as KvStateMachine;
    const copy = new KvStateMachine();
    const [hash, snapshot] = [machine.hash(), machine.snapshot()];
    await copy.restore(snapshot);
    expect(copy.hash()).toBe(hash);
  }
  expect(server.status()?.revision).toBeGreaterThan(0);
});
