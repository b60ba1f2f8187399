import { execFile, execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { connect } from '@seaworthy/client';
import { freePorts, until } from '@seaworthy/test-support';
import { spawnProgram, startServers, stop } from '@seaworthy/test-support/servers';
import { expect, it } from 'vitest';

const path = (name) => fileURLToPath(new URL(`../../../${name}`, import.meta.url));
const run = promisify(execFile);
const PROGRAMS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];
const isInstalled = () => {
  try {
    for (const program of PROGRAMS) execFileSync(program, ['--version'], { stdio: 'ignore' });
    execFileSync('kubectl', ['version', '--client'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
};

/** A fake Kubernetes node, on which no pod ever starts. */
const NODE = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'computer' } };
const ROOM = { cpu: '64', memory: '64Gi', pods: '200' };

/** Starts the control plane of Kubernetes, which keeps its state in the store at `endpoints`. */
async function startKubernetes(directory, endpoints, tls) {
  const keys = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs1', format: 'pem' },
  });
  const file = (name, text) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const [port, ...others] = await freePorts(3);
  const publicKey = file('accounts.pub', keys.publicKey);
  const privateKey = file('accounts.key', keys.privateKey);
  const config = file(
    'kubeconfig',
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [
        { name: 'c', cluster: { server: `https://127.0.0.1:${port}`, 'insecure-skip-tls-verify': true } },
      ],
      users: [{ name: 'admin', user: { token: 'of-the-admin' } }],
      contexts: [{ name: 'c', context: { cluster: 'c', user: 'admin' } }],
      'current-context': 'c',
    }),
  );
  const kubectl = async (...args) =>
    (await run('kubectl', args, { env: { ...process.env, KUBECONFIG: config } })).stdout;
  const processes = [
    spawnProgram('kube-apiserver', [
      `--etcd-servers=${endpoints.map((endpoint) => `https://${endpoint}`).join(',')}`,
      ...[`--etcd-cafile=${tls}/ca.crt`, `--etcd-certfile=${tls}/tls.crt`, `--etcd-keyfile=${tls}/tls.key`],
      ...['--etcd-compaction-interval=2s', '--endpoint-reconciler-type=none'],
      ...['--bind-address=127.0.0.1', `--secure-port=${port}`, `--cert-dir=${join(directory, 'certs-api')}`],
      ...['--service-cluster-ip-range=10.96.0.0/16', '--service-account-issuer=https://kubernetes.local'],
      ...[`--service-account-key-file=${publicKey}`, `--service-account-signing-key-file=${privateKey}`],
      `--token-auth-file=${file('tokens.csv', 'of-the-admin,admin,1,"system:masters"\n')}`,
      ...['--authorization-mode=RBAC', '--disable-admission-plugins=ServiceAccount'],
    ]),
  ];
  await until('the API server to be ready', async () => (await kubectl('get', '--raw', '/readyz')) === 'ok', {
    retryOnError: true,
  });
  for (const [at, program] of PROGRAMS.slice(1).entries())
    processes.push(
      spawnProgram(program, [
        ...[`--kubeconfig=${config}`, '--bind-address=127.0.0.1', `--secure-port=${others[at]}`],
        `--cert-dir=${join(directory, program)}`,
      ]),
    );
  return { kubectl, stop: () => stop(processes) };
}

it.skipIf(!isInstalled())('Kubernetes keeps its state in Seaworthy, even when the leader fails', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-kubernetes-'));
  const certs = join(directory, 'certs');
  execFileSync(process.execPath, [
    path('packages/kv-server/dist/cli.js'),
    'certs',
    certs,
    'node',
    '--client',
    'kubernetes',
  ]);
  const cluster = await startServers(directory, {
    flags: ['--tls-dir', join(certs, 'node'), '--tls-optional'],
  });
  const kv = await connect({ endpoints: cluster.endpoints });
  let kubernetes;
  try {
    kubernetes = await startKubernetes(directory, cluster.endpoints, join(certs, 'kubernetes'));
    const { kubectl } = kubernetes;
    /**
     * Waits until an application has `count` pods. With `isPlaced`, only the pods that are scheduled on the node count.
     */
    const pods = (selector, count, isPlaced) =>
      until(
        `${count} pods`,
        async () => {
          const { items } = JSON.parse(await kubectl('get', 'pods', '-l', selector, '-o', 'json'));
          const found = items.filter(({ spec }) => !isPlaced || spec.nodeName === NODE.metadata.name);
          return found.length === count;
        },
        { retryOnError: true },
      );

    // This project's manifests are accepted, and create the expected pods.
    await kubectl('apply', '-f', path('docker/kubernetes.yaml'));
    await pods('app.kubernetes.io/name=seaworthy', 3, false);

    writeFileSync(join(directory, 'node.json'), JSON.stringify(NODE));
    await kubectl('create', '-f', join(directory, 'node.json'));
    const status = { capacity: ROOM, allocatable: ROOM, conditions: [{ type: 'Ready', status: 'True' }] };
    await kubectl('patch', 'node', 'computer', '--subresource=status', '-p', JSON.stringify({ status }));
    await kubectl('create', 'deployment', 'web', '--image=web', '--replicas=10');
    await pods('app=web', 10, true);

    const leader = await cluster.leader();
    await stop([cluster.processes[leader]]);
    await kubectl('scale', 'deployment', 'web', '--replicas=20');
    await pods('app=web', 20, true);
    cluster.restart(leader);

    expect(await kv.count({ prefix: '/registry/pods/default/' })).toBe(23);
    // Kubernetes compacts the history from time to time, and keeps working afterwards.
    await until('a compaction', async () => Number((await kv.get('compact_rev_key'))?.text) > 0, {
      retryOnError: true,
    });
    await kubectl('delete', 'deployment', 'web', '--cascade=orphan');
    expect(await kubectl('get', 'deployments', '-o', 'name')).toBe('');
  } finally {
    await kubernetes?.stop();
    await kv.close();
    await cluster.stop();
    rmSync(directory, { recursive: true });
  }
});
