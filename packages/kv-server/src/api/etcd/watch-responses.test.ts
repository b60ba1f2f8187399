import { encodeChange } from '@seaworthy/client/wire';
import { expect, it } from 'vitest';

import type { EtcdStore } from './store.ts';
import { WatchResponses } from './watch-responses.ts';

it('the size of keys, and not only of values, counts when changes are split into fragments', () => {
  const item = {
    key: new Uint8Array(4_096),
    value: new Uint8Array(0),
    createRevision: 0,
    modRevision: 1,
    version: 0,
    lease: 0,
  };
  const deletions = Buffer.concat(Array<Uint8Array>(600).fill(encodeChange({ item, previous: null })));
  expect(new WatchResponses({} as EtcdStore, {}, deletions).parts).toHaveLength(3);
});
