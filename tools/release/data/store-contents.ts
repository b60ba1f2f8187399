// Reads the contents of a store in the format that an archive uses to describe them. Keys and values are in Base64.
import type { Client } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';

import type { Servers } from './servers.ts';

type Key = [key: string, value: string, createRevision: number, modRevision: number, version: number];
type Change = [type: string, key: string, modRevision: number];

/** The contents that both a store and its backups hold. The first release had neither users nor leases. */
export interface Contents {
  readonly keys: Key[];
  /** The lease of each key that has one. */
  readonly leases: Record<string, number>;
  /** The login of an administrator, and a token that may read `shop/open` but not write `config/1`. */
  readonly access?: { readonly admin: { user: string; password: string }; readonly token: string };
}

/** The contents of a store, including the parts that its backups do not hold. */
export interface StoreContents extends Contents {
  readonly clusterId: string;
  /** The peer port of the first node, if it was not the default of `withServers`. */
  readonly firstPeerPort?: number;
  /** The keys at the revision `past`, and the changes from that revision to the revision `last`. */
  readonly history?: { past: number; last: number; keys: Key[]; changes: Change[] };
  /** An open session, and the revision of its first write. */
  readonly session?: { id: number; revision: number };
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');

export async function readKeys(kv: Client, revision?: number): Promise<Key[]> {
  const keys: Key[] = [];
  for await (const { keyBytes, value, createRevision, modRevision, version } of kv.list({ revision }))
    keys.push([base64(keyBytes), base64(value), createRevision, modRevision, version]);
  return keys;
}

/** The changes after the revision `past`. The revision `last` must change a single key. */
export async function readChanges(kv: Client, past: number, last: number): Promise<Change[]> {
  const changes: Change[] = [];
  for await (const { type, keyBytes, modRevision } of kv.watch({
    since: past + 1,
    signal: AbortSignal.timeout(60_000),
  })) {
    changes.push([type, base64(keyBytes), modRevision]);
    if (modRevision >= last) break;
  }
  return changes;
}

/** Opens a session over HTTP, because the client library neither reveals its session nor leaves it open. */
export async function openSession(servers: Servers, access: Contents['access']): Promise<number> {
  return (await post<{ session: number }>(servers, access, 'sessions')).session;
}

/** Sends the first write of a session, and returns the revision of the answer. */
export async function sendFirstWrite(
  servers: Servers,
  access: Contents['access'],
  session: number,
): Promise<number> {
  const headers = { 'seaworthy-session': String(session), 'seaworthy-sequence': '1' };
  return (await post<{ revision: number }>(servers, access, 'kv/once/append', headers, { value: 'A' }))
    .revision;
}

/** Repeats a request while the cluster has no leader, as the client library would. */
async function post<Answer>(
  { endpoints }: Servers,
  access: Contents['access'],
  path: string,
  extraHeaders: Record<string, string> = {},
  body: object = {},
): Promise<Answer> {
  const headers = new Headers({ 'content-type': 'application/json', ...extraHeaders });
  if (access !== undefined)
    headers.set('authorization', `Basic ${btoa(`${access.admin.user}:${access.admin.password}`)}`);
  let attempt = 0;
  const send = async (): Promise<{ ok: boolean; text: string }> => {
    const url = `http://${endpoints[attempt++ % endpoints.length]}/v1/${path}`;
    const response = await fetch(url, {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
      redirect: 'manual',
    });
    return { ok: response.ok, text: await response.text() };
  };
  const { ok, text } = await until(`a leader to answer ${path}`, send, {
    accept: (answer) => !/"(?:not_leader|outcome_unknown|busy)"/.test(answer.text),
  });
  if (!ok) throw new Error(`${path}: ${text}`);
  return JSON.parse(text) as Answer;
}
