import dns from 'node:dns';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { connect } from '@seaworthy/client';
import type { NodeId } from '@seaworthy/core';
import { startServer, type KvServer } from '@seaworthy/kv-server';
import { freePorts, until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

const IDS = ['n1', 'n2', 'n3'];

let directory: string;
let servers: Map<string, KvServer>;
/** The address at which clients really reach a server. The server does not know this address. */
let endpoints: Map<string, string>;

/** As with containers on a laptop, the clients cannot reach the addresses that the servers advertise. */
beforeEach(async () => {
  const lookUp = dns.lookup as (...asked: unknown[]) => void;
  vi.spyOn(dns, 'lookup').mockImplementation((...asked: unknown[]) => {
    const [name] = asked;
    if (typeof name !== 'string' || !name.endsWith('.invalid')) return lookUp(...asked);
    const answer = asked.at(-1) as (error: Error) => void;
    setImmediate(() =>
      answer(Object.assign(new Error(`getaddrinfo ENOTFOUND ${name}`), { code: 'ENOTFOUND' })),
    );
  });
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-'));
  const ports = await freePorts(2 * IDS.length);
  const at = (position: number): { host: string; port: number } => ({
    host: '127.0.0.1',
    port: ports[position] ?? 0,
  });
  const members = new Map(IDS.map((id, position) => [id, at(position)]));
  endpoints = new Map(IDS.map((id, position) => [id, `http://127.0.0.1:${at(IDS.length + position).port}`]));
  const started = await Promise.all(
    IDS.map((id, position) =>
      startServer({
        nodeId: id,
        members,
        listenPeers: at(position),
        listenClients: at(IDS.length + position),
        advertiseClients: `http://${id}.invalid:7400`,
        dataDirectory: join(directory, id),
        heartbeatMs: 20,
        electionTimeoutMs: 150,
      }),
    ),
  );
  servers = new Map(IDS.map((id, position) => [id, started[position] as KvServer]));
  await Promise.all(started.map((server) => server.ready()));
});

afterEach(async () => {
  await Promise.all([...servers.values()].map((server) => server.stop()));
  await rm(directory, { recursive: true });
  vi.restoreAllMocks();
});

/** Waits for a leader, and returns its id and the ids of the two followers. */
async function cast(): Promise<[leader: string, follower: string, other: string]> {
  const leader = await until('a leader', () =>
    IDS.find((id) => servers.get(id)?.status()?.role === 'leader'),
  );
  const [follower = '', other = ''] = IDS.filter((id) => id !== leader);
  await until(`${follower} to follow ${leader}`, () => servers.get(follower)?.status()?.leader === leader);
  return [leader, follower, other];
}

/** Transfers leadership to `heir` and then stops `heir`, so that the remaining two nodes hold an election. */
async function upset(leader: string, heir: string): Promise<void> {
  await servers.get(leader)?.node?.transferLeadership(heir as NodeId);
  await until(`${heir} to lead`, () => servers.get(heir)?.status()?.role === 'leader');
  await servers.get(heir)?.stop();
}

const numbers = Array.from({ length: 200 }, (_, number) => `${number}`);

/** Appends every number, a few at a time, while the leaders change. */
async function appendAll(
  append: (number: string) => Promise<void>,
  change: () => Promise<void>,
): Promise<void> {
  const left = [...numbers];
  const changed = { done: Promise.resolve() };
  const work = async (): Promise<void> => {
    for (let number = left.shift(); number !== undefined; number = left.shift()) {
      if (left.length === numbers.length / 2) changed.done = change();
      await append(number);
    }
  };
  await Promise.all([work(), work(), work(), work()]);
  await changed.done;
}

const sorted = (list: string): string[] =>
  list
    .split(',')
    .filter(Boolean)
    .sort((a, b) => Number(a) - Number(b));

describe('clients that can reach only one follower, and none of the advertised addresses,', () => {
  it('can perform every operation through the library', async () => {
    const [leader, follower, other] = await cast();
    await using client = await connect({ endpoints: endpoints.get(follower) ?? '', timeoutMs: 30_000 });
    await client.put('k', 'a');
    expect(await client.cas('k', 'a', 'b')).toMatchObject({ succeeded: true });
    expect((await client.get('k'))?.text).toBe('b');
    expect(await client.delete('k')).toMatchObject({ existed: true });
    expect(servers.get(follower)?.status()?.role).toBe('follower');
    await appendAll(
      async (number) => void (await client.append('list', `${number},`)),
      () => upset(leader, other),
    );
    expect(sorted((await client.get('list'))?.text ?? '')).toEqual(numbers);
  });

  it('can also work over HTTP', async () => {
    const [leader, follower, other] = await cast();
    /** Retries until there is an answer. The session makes that safe. */
    const send = async (
      path: string,
      method: string,
      headers = {},
      body?: unknown,
    ): Promise<Record<string, unknown>> =>
      await until(`an answer to ${method} ${path}`, async () => {
        const response = await fetch(`${endpoints.get(follower)}${path}`, {
          method,
          headers: { 'content-type': 'application/json', ...headers },
          redirect: 'manual',
          ...(body === undefined ? {} : { body: JSON.stringify(body) }),
        });
        const answer = (await response.json()) as Record<string, unknown>;
        if (response.ok) return answer;
        expect([503, 504]).toContain(response.status);
        return undefined;
      });
    const { session } = await send('/v1/sessions', 'POST');
    await appendAll(
      async (number) => {
        const mark = {
          'seaworthy-session': String(session),
          'seaworthy-sequence': String(Number(number) + 1),
        };
        await send('/v1/kv/list/append', 'POST', mark, { value: `${number},` });
      },
      () => upset(leader, other),
    );
    expect(sorted(String((await send('/v1/kv/list', 'GET'))['value']))).toEqual(numbers);
  });
});
