import {
  decodeChanges,
  decodeOutcomes,
  encodeCommand,
  encodeWatch,
  type KeyItem,
  type Reply,
} from '@seaworthy/client/wire';

import { numberOfLease } from '../../api/etcd/lease-ids.ts';
import * as messages from '../../api/etcd/messages.ts';
import { bodyOf } from '../replica.ts';
import { first, gatewayJson, type Apis } from './apis.ts';

/**
 * The fields that every API reports for a key or a change. A row has the key and its modRevision. Unless the key was
 * deleted, the row also has its value, createRevision, version and lease.
 */
export type Row = readonly [key: string, modRevision: number, ...rest: readonly (string | number)[]];

/** Lists the keys at a revision, and watches the changes from a revision on, through one API. */
export interface View {
  list(apis: Apis, revision: number): Promise<readonly Row[]>;
  watch(apis: Apis, since: number): AsyncGenerator<Row, void, undefined>;
}

type Json = Readonly<Record<string, unknown>>;

const ALL = { key: new Uint8Array(0), end: new Uint8Array(0) };
const ALL_OF_ETCD = { key: Buffer.of(0), range_end: Buffer.of(0) };
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
const parse = (text: string): Json => JSON.parse(text) as Json;
const listIn = (value: unknown): readonly Json[] => (value ?? []) as readonly Json[];

function rowOf({ key, value, createRevision, modRevision, version, lease }: KeyItem): Row {
  return version === 0
    ? [base64(key), modRevision]
    : [base64(key), modRevision, base64(value), createRevision, version, lease];
}

function rowOfJson(item: Json): Row {
  const { key, keyEncoding, value = '', encoding, ...numbers } = item;
  const bytes = (text: unknown, as: unknown): Buffer =>
    Buffer.from(text as string, as === 'base64' ? as : 'utf8');
  return rowOf({
    version: 0,
    lease: 0,
    ...numbers,
    key: bytes(key, keyEncoding),
    value: bytes(value, encoding),
  } as unknown as KeyItem);
}

/**
 * Converts an item of etcd's API to a row. That API's revisions are one higher than the store's, and its long lease ids
 * have to be mapped to the store's lease numbers.
 */
function rowOfEtcd(item: Json): Row {
  const bytes = (name: string): Buffer => Buffer.from((item[name] ?? '') as string, 'base64');
  const number = (name: string): number => Number(item[name] ?? 0);
  const lease = Number.isSafeInteger(number('lease'))
    ? number('lease')
    : numberOfLease(BigInt(item['lease'] as string));
  const [createRevision, modRevision] = [number('create_revision') - 1, number('mod_revision') - 1];
  return rowOf({
    key: bytes('key'),
    value: bytes('value'),
    createRevision,
    modRevision,
    version: number('version'),
    lease,
  });
}

function resultOf(reply: Reply): Uint8Array {
  if (!reply.ok) throw new Error(reply.refusal.message);
  return reply.answer.result as Uint8Array;
}

export function queryOfAll(revision: number): Uint8Array {
  return bodyOf({ do: 'get', range: ALL, limit: 0, revision, reverse: false, want: 'values' });
}

export function rowsIn(reply: Reply): readonly Row[] {
  return decodeOutcomes(resultOf(reply)).flatMap((outcome) =>
    outcome.did === 'get' ? outcome.items.map(rowOf) : [],
  );
}

function* changesIn(event: Json): Generator<Row, void, undefined> {
  if ('error' in event) throw new Error(JSON.stringify(event));
  for (const change of listIn(event['changes']))
    yield rowOfJson({ modRevision: event['revision'], ...change });
}

function eventsIn(response: Json): readonly Row[] {
  if (response['canceled'] === true) throw new Error(gatewayJson(response));
  return listIn(response['events']).map(({ kv }) => rowOfEtcd(kv as Json));
}

export const VIEWS: Readonly<Record<'native' | 'http' | 'lines' | 'grpc' | 'gateway', View>> = {
  native: {
    list: async (apis, revision) =>
      rowsIn(
        await apis.native(encodeCommand({ op: 'query', body: queryOfAll(revision), serializable: false })),
      ),
    async *watch(apis, since) {
      for (let next = since; ;) {
        const body = encodeWatch({
          range: ALL,
          since: next,
          waitMs: Number.MAX_SAFE_INTEGER,
          previous: true,
          only: 'all',
        });
        for (const { item } of decodeChanges(
          resultOf(await apis.native(encodeCommand({ op: 'watch', body }))),
        )) {
          next = item.modRevision + 1;
          yield rowOf(item);
        }
      }
    },
  },
  http: {
    list: async (apis, revision) =>
      listIn(parse(await first(apis.http(`/v1/kv?revision=${revision}`)))['items']).map(rowOfJson),
    async *watch(apis, since) {
      for await (const line of apis.http(`/v1/watch?previous=true&since=${since}`))
        if (line.startsWith('data: ')) yield* changesIn(parse(line.slice('data: '.length)));
    },
  },
  lines: {
    list: async (apis, revision) =>
      listIn(parse(await first(apis.line(`{"op":"list","revision":${revision}}`)))['items']).map(rowOfJson),
    async *watch(apis, since) {
      for await (const line of apis.line(`{"op":"watch","previous":true,"since":${since}}`))
        yield* changesIn(parse(line));
    },
  },
  grpc: {
    async list(apis, revision) {
      const answer = await first(
        apis.grpc('KV/Range', messages.rangeRequest.encode({ ...ALL_OF_ETCD, revision: revision + 1 })),
      );
      return messages.rangeResponse.decode(answer as Buffer).kvs.map((item) => rowOfEtcd(item));
    },
    async *watch(apis, since) {
      const request = { create_request: { ...ALL_OF_ETCD, prev_kv: true, start_revision: since + 1 } };
      for await (const answer of apis.grpc('Watch/Watch', messages.watchRequest.encode(request)))
        yield* eventsIn(messages.watchResponse.decode(answer as Buffer));
    },
  },
  gateway: {
    async list(apis, revision) {
      const answer = await first(
        apis.http('/v3/kv/range', gatewayJson({ ...ALL_OF_ETCD, revision: revision + 1 })),
      );
      return listIn(parse(answer)['kvs']).map(rowOfEtcd);
    },
    async *watch(apis, since) {
      const request = { create_request: { ...ALL_OF_ETCD, prev_kv: true, start_revision: since + 1 } };
      for await (const line of apis.http('/v3/watch', gatewayJson(request)))
        yield* eventsIn(parse(line)['result'] as Json);
    },
  },
};
