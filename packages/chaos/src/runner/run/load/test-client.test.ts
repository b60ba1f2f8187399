import { expect, it, vi } from 'vitest';

import type { ClientContext, TestClient } from '../../clients/client.ts';
import { ConnectionPool } from './connection-pool.ts';
import { testClientConnector } from './test-client.ts';

const NODES = ['n1', 'n2', 'n3'].map((id, at) => ({ id, clientUrl: `http://127.0.0.1:${at + 1}` }));
const NEVER = new AbortController().signal;

/** Opens six clients whose operations all throw. The last one uses ordered keys. */
async function open(): Promise<{ pool: ConnectionPool; opened: ClientContext[]; calls: string[] }> {
  const opened: ClientContext[] = [];
  const calls: string[] = [];
  const note = (name: string) => () => Promise.resolve(void calls.push(name));
  const refuse = (): Promise<never> => Promise.reject(new Error('no answer'));
  const makeClient = (): TestClient => ({
    open: (context) => Promise.resolve(void opened.push(context)),
    setup: note('setup'),
    invoke: refuse,
    call: refuse,
    teardown: note('teardown'),
    close: note('close'),
  });
  const pool = new ConnectionPool({
    connector: testClientConnector(makeClient, 60_000),
    processes: 6,
    workloadOf: (process) => (process === 5 ? { name: 'ordered-keys' } : { name: 'kv', storeModel: 'kv' }),
    readyTimeoutMs: 0,
    onMisuse: vi.fn(),
  });
  await pool.open(NODES, NEVER);
  return { pool, opened, calls };
}

it('each TestClient is opened at the start, with its routing and its own node first', async () => {
  const { opened } = await open();
  expect(opened.map(({ routing, nodes }) => `${routing} ${nodes[0]?.id}`)).toEqual([
    'follow n1',
    'stay n2',
    'follow n3',
    'roam n1',
    'follow n2',
    'follow n3',
  ]);
});

it('a TestClient is reused after a failed operation', async () => {
  const { pool, opened, calls } = await open();
  const get = { f: 'get', key: 'k' };
  await expect(pool.invoke(0, get, NEVER)).rejects.toThrow('no answer');
  pool.moveOn(0);
  await expect(pool.invoke(0, get, NEVER)).rejects.toThrow('no answer');
  await pool.close();
  expect(opened).toHaveLength(6);
  expect(calls).toEqual(['setup', 'teardown', ...opened.map(() => 'close')]);
});
