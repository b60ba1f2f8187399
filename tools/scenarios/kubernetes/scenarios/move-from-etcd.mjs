// Moves the store of the running Kubernetes from etcd to Seaworthy. No part of Kubernetes is restarted.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, openSync } from 'node:fs';
import { copyFile, readFile } from 'node:fs/promises';

import { api, ignoreNotFound, watch } from '../runner/api.mjs';
import { withClient } from '../runner/clients.mjs';
import { waitFor } from '../runner/wait.mjs';
import { Writer } from '../runner/writer.mjs';

const STATE = '/var/lib/kubernetes';
const DATA = `${STATE}/seaworthy`;
/** Where the API server looks for its store; see node/start.sh. */
const STORE = '127.0.0.1:2379';
/** Kinds of objects that nothing changes in an idle cluster. */
const QUIET_KINDS = [
  '/api/v1/namespaces/kube-system/configmaps',
  '/api/v1/namespaces/default/services',
  '/apis/rbac.authorization.k8s.io/v1/clusterroles',
];

function startDaemon(name, program, args) {
  const log = openSync(`/var/log/kubernetes/${name}.log`, 'a');
  const child = spawn(program, args, { cwd: STATE, detached: true, stdio: ['ignore', log, log] });
  child.unref();
  return child.pid;
}

/**
 * Uses SIGKILL, because after SIGTERM etcd would wait for its watches to end. All writes that it acknowledged are
 * already in its log.
 */
async function kill(pid) {
  process.kill(pid, 'SIGKILL');
  await waitFor('etcd to end', () => !existsSync(`/proc/${pid}`), { intervalMs: 50 });
}

/** Restarts etcd at an address that the API server does not know, so that no write follows the snapshot. */
async function takeLastSnapshot(release) {
  await kill(Number(await readFile('/run/etcd.pid', 'utf8')));
  const url = 'http://127.0.0.1:2479';
  const urls = ['--listen-client-urls', url, '--advertise-client-urls', url];
  const pid = startDaemon('etcd', 'etcd', ['--data-dir', `${STATE}/etcd`, ...urls]);
  const etcdctl = (...args) => release.run('etcdctl', ['--endpoints', url, ...args]);
  // A linearizable read waits until etcd has applied its whole log.
  await waitFor('etcd to restart', () => etcdctl('get', 'any'), { intervalMs: 200 });
  await etcdctl('snapshot', 'save', 'snapshot.db');
  await kill(pid);
}

async function startSeaworthy(release) {
  const node = ['--node-id', 'store', '--data-dir', DATA];
  await release.run('seaworthy-server', ['restore', 'snapshot.db', ...node]);
  // Copy the program elsewhere, because the store outlives the directory of this run.
  const program = `${STATE}/seaworthy-server.mjs`;
  await copyFile('bin/seaworthy-server.mjs', program);
  const addresses = ['--listen-clients', STORE, '--listen-peers', '127.0.0.1:2380'];
  startDaemon('store', process.execPath, [program, ...node, ...addresses]);
}

/**
 * Reads the objects one by one, because the API server answers lists from its cache, but reads single objects from the
 * store.
 */
async function readEach(paths) {
  const objects = new Map();
  for (const path of paths) objects.set(path, await api('GET', path));
  return objects;
}

async function pathsOf(kind) {
  return (await api('GET', kind)).items.map(({ metadata }) => `${kind}/${metadata.name}`);
}

/** Writes each key as a ConfigMap. */
function configMapWriter(path) {
  const write = (name, value) => api('POST', path, { metadata: { name }, data: { value } });
  const read = async (names) => {
    const stored = new Map();
    for (const name of names) {
      const found = await api('GET', `${path}/${name}`).catch(ignoreNotFound);
      stored.set(name, found?.data.value);
    }
    return stored;
  };
  return new Writer([{ name: 'API server', write }], read);
}

/** Collects the names of new objects through a single watch, which is not reopened if it ends. */
async function watchNames(path, signal) {
  const seen = { names: [], end: undefined };
  const { metadata } = await api('GET', path);
  const collect = async () => {
    for await (const { type, object } of watch(path, metadata.resourceVersion, signal)) {
      if (type === 'ERROR') throw new Error(object.message);
      seen.names.push(object.metadata.name);
    }
    throw new Error('the API server closed it');
  };
  collect().catch((error) => (seen.end = error.message));
  return seen;
}

async function assertWatchWentOn(seen, keys) {
  await waitFor('the watch to catch up', () => seen.end !== undefined || seen.names.includes(keys.at(-1)));
  assert.equal(seen.end, undefined, `the watch ended: ${seen.end}`);
  const written = new Set(keys);
  const reported = seen.names.filter((name) => written.has(name));
  assert.deepEqual(reported, keys, 'the watch missed, repeated or reordered events');
}

async function assertLargestConfigMap(path) {
  const data = { a: 'x'.repeat(2 ** 20 - 1) };
  await api('POST', path, { metadata: { name: 'largest' }, data });
  assert.ok((await api('GET', `${path}/largest`)).data.a === data.a, 'the ConfigMap of 1 MiB has changed');
}

export const moveFromEtcd = {
  name: 'move-from-etcd',
  skip: () => (existsSync(DATA) ? 'this Kubernetes was moved by an earlier run' : undefined),
  async run(release) {
    const configMaps = release.path('configmaps');
    await release.shell(`
      kubectl create deployment idle --image=seaworthy-kubernetes-pause:latest --dry-run=client -o json |
        sed 's/"resources": {}/"imagePullPolicy": "Never"/' | kubectl create -f -
      kubectl rollout status deployment/idle`);
    const watching = new AbortController();
    const seen = await watchNames(configMaps, watching.signal);
    const writer = await release.addWriter(configMapWriter(configMaps));
    const paths = (await Promise.all([...QUIET_KINDS, configMaps].map(pathsOf))).flat();
    const before = await readEach(paths);

    await takeLastSnapshot(release);
    await startSeaworthy(release);
    await writer.untilProgress();
    await writer.stop();

    const stored = await withClient({ endpoints: STORE }, (kv) => kv.count({ prefix: '/registry/' }));
    assert.ok(stored > paths.length, 'Seaworthy is not the store');
    assert.deepEqual(await readEach(paths), before, 'objects or their resourceVersions have changed');
    await assertWatchWentOn(seen, writer.acknowledgedKeys);
    watching.abort();
    // Scaling needs the controllers, the scheduler and the kubelet, each of which still uses its watches from before
    // the move.
    await release.shell('kubectl scale deployment/idle --replicas=2; kubectl rollout status deployment/idle');
    await assertLargestConfigMap(configMaps);
  },
};
