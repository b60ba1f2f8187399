import type { Membership } from '@seaworthy/replica/internal';
import { expect, it } from 'vitest';

import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { handshakeOf } from './handshake.ts';
import type { CompleteOptions } from './server-options.ts';

function handshakeWith(identity: string, checks: readonly boolean[] = []): ReturnType<typeof handshakeOf> {
  return handshakeOf({ id: 'n1', clusterId: 'seaworthy' } as CompleteOptions, {
    monitor: {
      node: null,
      membership: { memberIdentity: { identity } } as Membership,
      readiness: () => checks.map((ok) => ({ name: 'a check', ok, detail: '' })),
    },
    stateMachine: new KvStateMachine(),
    findUrl: () => null,
  });
}

// A client would remember the empty identity, and refuse the cluster once it has a real one.
it('the handshake omits the empty identity of a cluster that release 0.1.0 formed', () => {
  expect(handshakeWith('')).not.toHaveProperty('identity');
  expect(handshakeWith('abc')).toHaveProperty('identity', 'abc');
});

it('the handshake says that the server is ready only if all its readiness checks pass', () => {
  expect(handshakeWith('abc', [true, true]).ready).toBe(true);
  expect(handshakeWith('abc', [true, false]).ready).toBe(false);
});
