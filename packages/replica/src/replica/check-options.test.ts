import { expect, it } from 'vitest';

import { checkOptions } from './check-options.ts';
import { ListMachine } from './list-machine.test.support.ts';

const VALID = {
  id: 'a',
  cluster: { a: '127.0.0.1:1', b: '[::1]:2' },
  dataDirectory: 'data',
  stateMachine: new ListMachine(),
};
const SECRET = 'sixteen bytes long';

const check = (changes: object) => checkOptions({ ...VALID, ...changes });

it('checkOptions reads the members from an object, a Map or a string', () => {
  const { members, listenPeers } = check({});
  expect(listenPeers).toEqual({ host: '127.0.0.1', port: 1 });
  expect(check({ cluster: new Map(Object.entries(VALID.cluster)) }).members).toEqual(members);
  expect(check({ cluster: 'a=127.0.0.1:1, b=[::1]:2' }).members).toEqual(members);
});

it('checkOptions reports all mistakes at once', () => {
  const wrong = { dataDirectory: undefined, dataDir: 'data', heartbeatMs: '100', id: 'c' };
  expect(() => check(wrong)).toThrow(
    /dataDir: unknown option; did you mean dataDirectory\?\n.*dataDirectory: expected.*\n.*heartbeatMs: .*"100"\n.*list this member, c/,
  );
  expect(() => checkOptions(undefined as never)).toThrow(
    expect.objectContaining({ code: 'invalid_argument' }),
  );
});

it.each([
  [{ peers: {} }, /peers: unknown option; the options are id, cluster/],
  [{ id: 'a..12345678' }, /no two dots/],
  [{ cluster: ['127.0.0.1:1'] }, /cluster: expected the members' addresses by name/],
  [{ cluster: { a: 7001 } }, /cluster.a: expected host:port, got 7001/],
  [{ cluster: { a: 'ws://localhost:1' } }, /cluster.a: expected host:port/],
  [{ cluster: { a: 'ws://user:hidden@localhost:1' } }, /got the string "ws:..…@localhost:1"/],
  [{ cluster: 'a=localhost:1,a=localhost:2' }, /a is listed twice/],
  [{ cluster: 'a=localhost:1,b=localhost:1' }, /a and b have the same address/],
  [{ cluster: 'a=0.0.0.0:1,b=localhost:2' }, /cannot dial 0.0.0.0:1/],
  [{ cluster: 'a=localhost:0,b=localhost:2' }, /cannot dial localhost:0/],
  [{ heartbeatMs: 300 }, /at least twice heartbeatMs/],
  [{ secret: 'short' }, /secret: expected a string of at least 16 bytes$/],
  [{ tls: { cert: 'x', key: 'y' } }, /tls: expected \{ directory \}/],
  [{ tls: { cert: 'x', key: 'y', ca: 'z' } }, /tls: cannot use the certificates/],
  [{ clock: {} }, /clock: expected a Clock/],
])('checkOptions refuses %j', (changes, message) => {
  expect(() => check(changes)).toThrow(message);
});

it('an address other than loopback requires secret, tls or insecure', () => {
  const listen = '0.0.0.0:1';
  expect(() => check({ listen })).toThrow(/listen: 0.0.0.0:1 is reachable from other machines/);
  expect(() => check({ cluster: { a: 'a.example:1' }, secret: undefined })).toThrow(/is reachable/);
  expect(check({ listen, secret: `${SECRET}\n` }).secret).toBe(SECRET);
  expect(check({ listen, insecure: true }).listenPeers?.host).toBe('0.0.0.0');
});
