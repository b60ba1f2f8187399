import { encodeTransaction, encodeWatch, type Action, type Request } from '@seaworthy/client/wire';

const text = (value: string): Uint8Array => Buffer.from(value);
const key = (name: string) => ({ key: text(name), end: null });

export const txn = (...then: readonly Action[]): Request => ({
  op: 'txn',
  body: encodeTransaction({ if: [], then, else: [] }),
});
export const query = (...then: readonly Action[]): Request => {
  return { op: 'query', body: encodeTransaction({ if: [], then, else: [] }), serializable: true };
};
export const put = { do: 'put', key: text('a'), value: text('1'), lease: 0, previous: false } as const;
export const get = {
  do: 'get',
  range: key('a'),
  limit: 0,
  revision: 0,
  reverse: false,
  want: 'values',
} as const;
const compare = { range: key('a'), aspect: 'version', relation: 'equal', operand: 9 } as const;
export const watch = { range: key('a'), since: 1, waitMs: 0, previous: false, only: 'all' } as const;

/** Requests, each with exactly the rights that it needs on the key `a`, which has the lease 7. */
export const NEEDS: readonly [name: string, request: Request, rights: readonly ('read' | 'write')[]][] = [
  ['get', { op: 'get', key: text('a'), serializable: false }, ['read']],
  ['serializable get', { op: 'get', key: text('a'), serializable: true }, ['read']],
  ['put', { op: 'put', key: text('a'), value: text('1') }, ['write']],
  ['append', { op: 'append', key: text('a'), value: text('1') }, ['write']],
  ['delete', { op: 'delete', key: text('a') }, ['write']],
  ['cas', { op: 'cas', key: text('a'), expected: null, value: text('1') }, ['read', 'write']],
  ['watch', { op: 'watch', body: encodeWatch(watch) }, ['read']],
  ['query: get', query(get), ['read']],
  ['txn: put', txn(put), ['write']],
  ['txn: put with the previous value', txn({ ...put, previous: true }), ['read', 'write']],
  ['txn: put on a lease of other keys', txn({ ...put, key: text('b'), lease: 7 }), ['write']],
  ['txn: append', txn({ do: 'append', key: text('a'), value: text('1'), previous: false }), ['write']],
  ['txn: add', txn({ do: 'add', key: text('a'), amount: 1 }), ['read', 'write']],
  ['txn: delete', txn({ do: 'delete', range: key('a'), previous: false }), ['write']],
  [
    'txn: delete with the previous value',
    txn({ do: 'delete', range: key('a'), previous: true }),
    ['read', 'write'],
  ],
  ['txn: revoke', txn({ do: 'revoke', lease: 7 }), ['write']],
  ['txn: keys of a lease', txn({ do: 'lease', lease: 7, keys: true }), ['read']],
  [
    'txn: within another',
    txn({ do: 'choose', if: [], then: [{ do: 'choose', if: [], then: [], else: [put] }], else: [] }),
    ['write'],
  ],
  [
    'txn: comparison',
    { op: 'txn', body: encodeTransaction({ if: [compare], then: [], else: [] }) },
    ['read'],
  ],
  ['txn: comparison within', txn({ do: 'choose', if: [compare], then: [], else: [] }), ['read']],
];
