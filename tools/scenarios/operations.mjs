// Performs years' worth of routine operations on a cluster in containers, within a minute and while clients write. It
// renews certificates, changes users and tokens, takes a backup while a node is killed, upgrades node by node, and
// restores the backup.
// npx nx run tools:operations
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmod, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { parseArgs, promisify } from 'node:util';

import { createClient } from '@seaworthy/client';
import { freePorts, until } from '@seaworthy/test-support';
import { inDirectory, spawnProgram, stop } from '@seaworthy/test-support/servers';

import { ContainerCluster, docker, NODES, offlineBaseImage, PEERS } from './container-cluster.mjs';

const SERVER = fileURLToPath(new URL('../../packages/kv-server/dist/cli.js', import.meta.url));
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const WRITERS = 4;
const ROOT_PASSWORD = 'the password of root';
const PASSWORD = randomBytes(12).toString('hex');

// Refuses any argument.
parseArgs();

const run = promisify(execFile);
const certs = (...args) => run(process.execPath, [SERVER, 'certs', ...args]);

/** Appends a letter to a key again and again, and reads what it wrote. */
async function write(kv, key, load) {
  while (!load.isOver) {
    const began = performance.now();
    try {
      await kv.append(key, 'x');
      load.done.set(key, (load.done.get(key) ?? 0) + 1);
      const found = await kv.get(key);
      assert.ok(found !== null && found.value.length >= load.done.get(key), `${key} lost something`);
    } catch (error) {
      load.errors.push(error);
    }
    load.longestMs = Math.max(load.longestMs, performance.now() - began);
    await pause(2);
  }
}

async function fingerprint(port, ca) {
  const socket = connectTls({ host: '127.0.0.1', port, ca });
  try {
    await new Promise((resolve, reject) => socket.once('secureConnect', resolve).once('error', reject));
    return socket.getPeerCertificate().fingerprint256;
  } finally {
    socket.destroy();
  }
}

/** Servers from the real image, with TLS. */
class Cluster extends ContainerCluster {
  #directory;
  #image;

  constructor(directory, image, ports) {
    super('operations', ports);
    this.#directory = directory;
    this.#image = image;
  }

  async start() {
    await this.createNetwork();
    await Promise.all(NODES.map((node) => this.boot(node)));
  }

  async boot(node) {
    const variables = {
      SEAWORTHY_CLUSTER: PEERS,
      SEAWORTHY_TLS_DIR: '/tls',
      SEAWORTHY_ROOT_PASSWORD_FILE: '/root-password',
      SEAWORTHY_ADVERTISE_CLIENTS: `https://${this.endpointOf(node)}`,
    };
    const environment = Object.entries(variables).flatMap((pair) => ['-e', pair.join('=')]);
    await this.run(node, [
      '--init',
      '-v',
      `${this.#directory}/tls/${node}:/tls:ro`,
      '-v',
      `${this.#directory}/root-password:/root-password:ro`,
      ...environment,
      this.#image,
    ]);
  }

  async untilReady(node) {
    const isHealthy = async () => (await this.inspect(node, '{{.State.Health.Status}}')) === 'healthy';
    await until(`${node} to be ready`, isHealthy, { retryOnError: true });
  }
}

/** Creates certificates that the user in the container can read. */
async function makeCertificates(directory, ...who) {
  await certs(join(directory, 'tls'), ...who);
  for (const name of await readdir(join(directory, 'tls'))) {
    if (name.startsWith('ca.')) continue;
    await chmod(join(directory, 'tls', name), 0o755);
    await chmod(join(directory, 'tls', name, 'tls.key'), 0o644);
  }
}

async function buildImage() {
  const offline = await offlineBaseImage();
  const base = offline === undefined ? [] : ['--build-arg', `BASE_IMAGE=${offline}`];
  const tag = 'seaworthy-server:operations';
  const bundle = join(ROOT, 'packages/kv-server/bundle');
  const env = { ...process.env, DOCKER_BUILDKIT: '0' };
  await run('docker', ['build', '-q', '-t', tag, '--target', 'server', ...base, bundle], { env });
  return tag;
}

await inDirectory(undefined, async (directory) => {
  const began = performance.now();
  const say = (text) =>
    console.log(`${((performance.now() - began) / 1000).toFixed(0).padStart(3)} s  ${text}`);
  const image = await buildImage();
  await makeCertificates(directory, ...NODES, '--client', 'admin');
  const ca = await readFile(join(directory, 'tls/ca.crt'), 'utf8');
  await writeFile(join(directory, 'root-password'), ROOT_PASSWORD);
  // The user in the container must be able to read it.
  await chmod(join(directory, 'root-password'), 0o644);
  const ports = await freePorts(NODES.length);
  const cluster = new Cluster(directory, image, ports);
  const clients = [];
  const open = (options) => {
    const { endpoints } = cluster;
    const client = createClient({ endpoints, tls: { ca }, timeoutMs: 15_000, ...options });
    clients.push(client);
    return client;
  };
  try {
    await cluster.start();
    await Promise.all(NODES.map((node) => cluster.untilReady(node)));
    const read = (name) => readFile(join(directory, 'tls/admin', name), 'utf8');
    const admin = open({ tls: { ca, cert: await read('tls.crt'), key: await read('tls.key') } });
    await open({ user: 'root', password: ROOT_PASSWORD }).access.setUser('admin', { roles: ['root'] });
    const { access } = admin;
    await access.setRole('logs', [{ prefix: 'log ', access: 'readwrite' }]);
    await access.setUser('app', { roles: ['logs'], password: PASSWORD });
    say('three containers with TLS, access control is on');

    const { token } = await access.createToken('app');
    const load = { isOver: false, done: new Map(), errors: [], longestMs: 0 };
    const keys = Array.from({ length: WRITERS }, (_, number) => `log ${number}`);
    const writers = Promise.all(
      keys.map((key, at) =>
        write(open(at % 2 === 0 ? { token } : { user: 'app', password: PASSWORD }), key, load),
      ),
    );
    const count = () => [...load.done.values()].reduce((sum, each) => sum + each, 0);
    await until('an append of every writer', () => load.done.size === WRITERS);

    const before = await Promise.all(ports.map((port) => fingerprint(port, ca)));
    await makeCertificates(directory, ...NODES);
    for (const [at, port] of ports.entries())
      await until('a new certificate', async () => (await fingerprint(port, ca)) !== before[at], {
        retryOnError: true,
      });
    say(`all certificates renewed; ${count()} appends, ${load.errors.length} failed`);

    const other = await access.createToken('app', { note: 'for a moment' });
    const stranger = open({ token: other.token });
    await stranger.put('log other', '1');
    await access.deleteToken(other.id);
    await assert.rejects(stranger.put('log other', '2'), { code: 'unauthenticated' });
    await access.setRole('logs', [{ prefix: 'log', access: 'readwrite' }]);
    await assert.rejects(open({ token }).put('secret', '1'), { code: 'permission_denied' });
    say(`users, roles and tokens changed; ${count()} appends, ${load.errors.length} failed`);

    const acknowledged = new Map(load.done);
    const file = join(directory, 'backup');
    const key = randomBytes(32).toString('hex');
    let killed = null;
    const backup = admin.backup(file, {
      key,
      onProgress: () => (killed ??= docker('kill', cluster.container('n3'))),
    });
    const { revision } = await backup;
    await killed;
    say(
      `backup at revision ${revision} taken while n3 was killed; ${count()} appends, ${load.errors.length} failed`,
    );
    await docker('start', cluster.container('n3'));
    await cluster.untilReady('n3');

    for (const node of NODES) {
      await docker('stop', '-t', '10', cluster.container(node));
      await docker('rm', cluster.container(node));
      await cluster.boot(node);
      await cluster.untilReady(node);
      say(`${node} replaced by a new container; ${count()} appends, ${load.errors.length} failed`);
    }

    load.isOver = true;
    await writers;
    assert.deepEqual(load.errors, []);
    for (const each of keys)
      assert.equal(
        (await admin.get(each)).value.length,
        load.done.get(each),
        `${each} lost an append, or has one twice`,
      );
    const findings = await until(
      'a healthy cluster',
      async () => {
        const found = await admin.examine();
        return found.every(({ level }) => level !== 'bad') ? found : undefined;
      },
      { retryOnError: true },
    );
    assert.ok(findings.length > 5);

    const restored = join(directory, 'restored');
    const keyFile = join(directory, 'key');
    await writeFile(keyFile, key);
    await run(process.execPath, [
      SERVER,
      'restore',
      file,
      '--node-id',
      'r1',
      '--data-dir',
      restored,
      '--key-file',
      keyFile,
    ]);
    const [clientPort, peerPort] = await freePorts(2);
    const at = ['--listen-clients', `127.0.0.1:${clientPort}`, '--listen-peers', `127.0.0.1:${peerPort}`];
    const server = spawnProgram(process.execPath, [SERVER, '--node-id', 'r1', '--data-dir', restored, ...at]);
    const isReady = async () => (await fetch(`http://127.0.0.1:${clientPort}/readyz`)).ok;
    await until('the restored node to be ready', isReady, { retryOnError: true });
    const copy = createClient({
      endpoints: `127.0.0.1:${clientPort}`,
      user: 'app',
      password: PASSWORD,
      timeoutMs: 15_000,
    });
    for (const each of keys) {
      const { length } = (await copy.get(each)).value;
      assert.ok(
        length >= acknowledged.get(each) && length <= load.done.get(each),
        `the backup lacks some of ${each}`,
      );
    }
    await copy.close();
    await stop([server]);
    say(
      `${count()} appends, none failed, each once; the longest took ${load.longestMs.toFixed(0)} ms. The backup holds what it should`,
    );
  } finally {
    for (const client of clients) await client.close();
    cluster.remove();
  }
});
