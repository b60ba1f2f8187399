import { expect, it } from 'vitest';

import { txnRequest } from '../etcd/messages.ts';
import { requestBytes } from './decoded-bytes.ts';

const key = Buffer.from('k');

it('a request of many short operations counts with its decoded size, and an ordinary one with its length', () => {
  const [ordinary, many] = [1, 128].map((length) => {
    const compare = Array.from({ length }, () => ({ key }));
    const encoded = txnRequest.encode({
      compare,
      success: [{ request_put: { key, value: Buffer.alloc(200) } }],
    });
    return requestBytes(encoded.length, txnRequest.decode(encoded)) / encoded.length;
  });
  expect(ordinary).toBe(1);
  expect(many).toBeGreaterThan(50);
});
