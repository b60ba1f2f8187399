import { logIndex, term } from '@seaworthy/core';
import { expect, it } from 'vitest';

import { encodeLevel, NEWEST_LEVEL } from '../entries/level.ts';
import { KvStateMachine } from '../kv-state-machine.ts';
import { encodeAccess } from './changes.ts';

it('a replica refuses an access change with an invalid name, but stops if the kind of change is unknown', () => {
  const machine = new KvStateMachine();
  const apply = (data: Uint8Array) =>
    machine.apply([{ index: logIndex(machine.lastIndex + 1), term: term(1), kind: 'command', data }]).flat();
  apply(encodeLevel(NEWEST_LEVEL));
  for (const name of ['', 'x'.repeat(129)])
    expect(apply(encodeAccess({ do: 'set-user', name }))).toMatchObject([
      { refusal: { code: 'invalid_request' } },
    ]);
  expect(machine.access.users.size).toBe(0);
  expect(() => apply(encodeAccess({ do: 'rename-user' } as never))).toThrow('cannot be read');
});
