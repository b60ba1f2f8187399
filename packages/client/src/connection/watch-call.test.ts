import { expect, it } from 'vitest';

import { encodeWatch } from '../wire/index.ts';
import { WatchCall, type WatchCallOptions } from './watch-call.ts';

it('the request of a watch does not keep a larger shared buffer in memory', () => {
  const range = { key: new Uint8Array(100), end: null };
  const body = encodeWatch({ range, since: 1, waitMs: 1, previous: false, only: 'all' });
  const open = { add: () => undefined };
  const call = new WatchCall({ request: { op: 'watch', body }, open } as unknown as WatchCallOptions);
  expect([call.bytes.buffer.byteLength, body.buffer.byteLength]).toEqual([call.bytes.length, body.length]);
});
