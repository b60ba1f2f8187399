import { encodeCommand } from '@seaworthy/client/wire';
import { logIndex, term, type Entry } from '@seaworthy/core';
import { KvStateMachine } from '@seaworthy/kv-server';
import { expect, it } from 'vitest';

import { findSnapshotLoss } from './snapshot-check.ts';

const CAPACITIES = { names: 1, alarms: 1, leases: 1 };
const LOG: readonly Entry[] = [1, 2, 3, 4, 5].map((index) => ({
  index: logIndex(index),
  term: term(1),
  kind: 'command',
  data: encodeCommand({ op: 'put', key: Buffer.from('a'), value: Buffer.from('1') }),
}));

it('the snapshot check passes if snapshots hold the whole state', async () => {
  expect(await findSnapshotLoss(LOG, CAPACITIES)).toBeNull();
});

it('the snapshot check names the first entry that a restored machine answers differently', async () => {
  class RestoresNothing extends KvStateMachine {
    override restore(): Promise<void> {
      return Promise.resolve();
    }
  }
  expect(await findSnapshotLoss(LOG, CAPACITIES, RestoresNothing)).toBe(
    'after a restore, entry 4 is answered with success at revision 1, instead of success at revision 4',
  );
});
