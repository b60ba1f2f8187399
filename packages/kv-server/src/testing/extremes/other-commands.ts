import type { SeededRandom } from '@seaworthy/core/testing';

import * as messages from '../../api/etcd/messages.ts';
import type { Field, MessageType } from '../../api/grpc/message-type.ts';
import { ILL_FORMED, KEYS, LEASES, LONG_LEASE, NUMBERS, VALUES } from './native-commands.ts';

const BAD_JSON = [
  '1e999',
  '-1',
  '-0',
  '0.5',
  '9007199254740992',
  '9'.repeat(400),
  'null',
  '[]',
  '{}',
  '""',
  '"\\ud800"',
  '"Ł==="',
];

/** The members of a transaction as JSON text, for HTTP and the line protocol. */
export function jsonTransaction(random: SeededRandom): string {
  const field = (choices: readonly (number | Buffer)[]): string => {
    const value = random.pick(choices);
    if (random.chance(ILL_FORMED)) return random.pick(BAD_JSON);
    return typeof value === 'number' ? String(value) : `"${value.toString('base64')}"`;
  };
  const [key, value, lease] = [() => field(KEYS), () => field(VALUES), () => field(LEASES)];
  const number = (): string => field(NUMBERS);
  const keys = (): string =>
    random.pick([key(), `{"prefix":${key()}}`, `{"from":${key()},"to":${key()}}`, `{"to":${key()}}`]);
  const action = (): string =>
    random.pick([
      `{"put":${key()},"value":${value()}}`,
      `{"put":${key()},"value":${value()},"lease":${lease()},"previous":true}`,
      `{"append":${key()},"value":${value()}}`,
      `{"increment":${key()},"by":${number()}}`,
      `{"delete":${keys()},"previous":true}`,
      `{"get":${keys()},"limit":${number()},"revision":${number()}}`,
      `{"grant":${number()},"lease":${lease()}}`,
      `{"${random.pick(['renew', 'revoke', 'lease'])}":${lease()}}`,
      `{"compact":${number()}}`,
    ]);
  const condition = random.chance(0.3) ? `{"of":${keys()},"version":${number()},"is":"less"}` : '';
  return `"encoding":"base64","keyEncoding":"base64","if":[${condition}],"then":[${action()}],"else":[${action()}]`;
}

/** A call of etcd's API, with its path over gRPC and through the gateway. */
export interface EtcdCall {
  readonly method: string;
  readonly path: string;
  readonly type: MessageType;
  readonly draft: object;
}

const ETCD_CALLS = [
  ['KV/Put', 'kv/put', messages.putRequest],
  ['KV/Put', 'kv/put', messages.putRequest],
  ['KV/Range', 'kv/range', messages.rangeRequest],
  ['KV/DeleteRange', 'kv/deleterange', messages.deleteRequest],
  ['KV/Txn', 'kv/txn', messages.txnRequest],
  ['KV/Compact', 'kv/compaction', messages.compactionRequest],
  ['Lease/LeaseGrant', 'lease/grant', messages.leaseGrantRequest],
  ['Lease/LeaseRevoke', 'lease/revoke', messages.leaseRequest],
  ['Lease/LeaseTimeToLive', 'lease/timetolive', messages.leaseTimeToLiveRequest],
  ['Maintenance/HashKV', 'maintenance/hash', messages.hashKvRequest],
] as const;
const INTEGERS = [...NUMBERS, 9e9, -1, 2n ** 53n, LONG_LEASE, -(2n ** 63n)];

export function etcdCall(random: SeededRandom): EtcdCall {
  const draw = ({ fields }: MessageType, depth: number): object => {
    const one = (name: string, { kind, type }: Field): unknown => {
      if (kind === 'message') return type === undefined || depth > 3 ? {} : draw(type(), depth + 1);
      if (kind === 'bytes') return random.pick(name === 'value' ? VALUES : KEYS);
      if (kind === 'bool') return random.chance(0.3);
      if (kind === 'enum') return random.pick([0, 1, 2, 3, 4, 99]);
      return random.pick(name === 'ID' || name === 'lease' ? [...LEASES, LONG_LEASE, -1] : INTEGERS);
    };
    const chosen = Object.entries(fields).filter(([name]) =>
      random.chance(/^(key|ID|TTL)$/.test(name) ? 0.95 : 0.5),
    );
    return Object.fromEntries(
      chosen.map(([name, field]) => [name, field.isList ? [one(name, field)] : one(name, field)]),
    );
  };
  const [method, path, type] = random.pick<readonly [string, string, MessageType]>(ETCD_CALLS);
  return { method, path, type, draft: draw(type, 0) };
}
