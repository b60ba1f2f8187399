import assert from 'node:assert/strict';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { freePorts, until } from '@seaworthy/test-support';

import { spawnProgram } from '../processes.mjs';

const START_MS = 300_000;

/** Starts kube-apiserver on the store at `endpoint`. Returns a function that gets a path, or posts an object to it. */
export async function startApiServer(directory, endpoint) {
  const file = (name, content) => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = file('accounts.key', privateKey.export({ type: 'pkcs1', format: 'pem' }));
  const token = randomUUID();
  const [port] = await freePorts(1);
  const child = spawnProgram('kube-apiserver', [
    // The cache would answer lists in the place of the store, and a compaction would end a slow list.
    ...[`--etcd-servers=http://${endpoint}`, '--watch-cache=false', '--etcd-compaction-interval=0'],
    ...['--bind-address=127.0.0.1', `--secure-port=${port}`, `--cert-dir=${join(directory, 'certs')}`],
    ...['--service-cluster-ip-range=10.96.0.0/16', '--service-account-issuer=https://kubernetes.local'],
    ...[`--service-account-key-file=${key}`, `--service-account-signing-key-file=${key}`],
    `--token-auth-file=${file('tokens.csv', `${token},admin,1,"system:masters"\n`)}`,
    '--endpoint-reconciler-type=none',
  ]);
  await once(child, 'spawn');

  // The server signs its own certificate.
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  const ask = async (path, object) => {
    const options = { method: object === undefined ? 'GET' : 'POST', agent, headers };
    const sent = request(`https://127.0.0.1:${port}${path}`, options).end(JSON.stringify(object));
    const [response] = await once(sent, 'response');
    const body = await text(response);
    assert.ok(response.statusCode < 300, `${path}: ${response.statusCode} ${body.slice(0, 500)}`);
    return body;
  };
  const hasEnded = () => (child.exitCode ?? child.signalCode) !== null;
  await until('kube-apiserver to be ready', () => hasEnded() || ask('/readyz'), {
    retryOnError: true,
    timeoutMs: START_MS,
    intervalMs: 500,
  });
  assert.ok(!hasEnded(), `kube-apiserver has ended: ${child.spawnargs.join(' ')}`);
  return ask;
}
