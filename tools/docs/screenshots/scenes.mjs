// The clusters of which screenshots are taken. Each scene resolves with the URL of its page, and a function that stops
// the cluster.
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { connect } from '@seaworthy/client';
import { startServer } from '@seaworthy/kv-server';
import { until } from '@seaworthy/test-support';

import { liveCommand } from '../../../packages/chaos/dist/cli/live-command.js';

const KEYS_A_TRANSACTION = 1_000;

/** The chaos runner under a light load, with some keys, leases and a contended lock. */
export async function startRunner(nodes) {
  const stop = new AbortController();
  let over;
  const url = await new Promise((resolve, reject) => {
    const print = (text) => /http:\S+/.exec(text)?.forEach(resolve);
    over = liveCommand({ nodes, port: 0, rate: 30, env: 'local', signal: stop.signal, print });
    over.catch(reject);
  });
  const end = async () => {
    stop.abort();
    await over;
  };
  await addExamples(url).catch(async (error) => {
    await end();
    throw error;
  });
  return { url, end };
}

async function post(url, body, headers = {}) {
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'seaworthy-pass-on': 'true', ...headers },
    body: JSON.stringify(body),
  });
  if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
  return await response.json();
}

async function addExamples(url) {
  // Even a cluster that is ready refuses transactions until it has raised its feature level.
  await until('a transaction', () =>
    post(`${url}/v1/txn`, { then: [{ delete: 'motd' }] }).catch(() => false),
  );
  const put = (key, value, lease) => post(`${url}/v1/txn`, { then: [{ put: key, value, lease }] });
  const grant = async (ttlMs) => (await post(`${url}/v1/leases`, { ttlMs })).lease;
  await put('config/database', '{"host": "db.internal", "port": 5432, "pool": {"min": 2, "max": 20}}');
  await put('config/flags/new-checkout', 'true');
  await put('motd', 'Maintenance on Sunday, 02:00 to 03:00 UTC');
  for (const number of [1, 2, 3]) {
    await put(`services/web/host-${number}`, `10.0.0.${number}:8080`, await grant(number * 600_000));
    const lease = await grant(900_000);
    await put(`nightly-report/${lease.toString(16)}`, '', lease);
  }
  await post(`${url}/v1/users`, { name: 'admin', password: 'only for screenshots', roles: ['root'] });
}

/** One server with this many keys. */
export async function startAlone(keys) {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-screenshots-'));
  const anyPort = { host: '127.0.0.1', port: 0 };
  const server = await startServer({
    nodeId: 'n1',
    dataDirectory,
    listenClients: anyPort,
    listenPeers: anyPort,
  });
  await server.ready();
  const kv = await connect(server.clientUrl);
  for (let first = 0; first < keys; first += KEYS_A_TRANSACTION) {
    const then = Array.from({ length: Math.min(KEYS_A_TRANSACTION, keys - first) }, (_, offset) => ({
      put: `users/${String(first + offset).padStart(7, '0')}`,
      value: `{"visits": ${offset}}`,
    }));
    await kv.transaction({ then });
  }
  await kv.close();
  const end = async () => {
    await server.stop();
    await rm(dataDirectory, { recursive: true });
  };
  return { url: server.clientUrl, end };
}

/** Heals the cluster of a chaos runner, and injects the faults of a state. */
export async function injectFaults(url, token, state) {
  const inject = (command) => post(`${url}/storm`, command, { 'x-storm-token': token });
  await inject({ do: 'heal' });
  const { members } = await until('a leader', async () => (await fetch(`${url}/v1/members`)).json(), {
    accept: (answer) => answer.members?.some(({ leader }) => leader),
  });
  const names = members.sort((a, b) => b.leader - a.leader).map(({ id }) => id);
  const minority = Math.floor((names.length - 1) / 2);
  if (state === 'partitioned') await inject({ do: 'cut-off', nodes: names.slice(0, minority) });
  if (state === 'no-majority')
    for (const node of names.slice(0, minority + 1)) await inject({ do: 'stop', node });
}
