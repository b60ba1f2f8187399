import assert from 'node:assert/strict';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { run } from '../commands.mjs';
import { api, ignoreNotFound } from './api.mjs';
import { httpClient, libraryClient, withClient } from './clients.mjs';
import { provideVolumes } from './volumes.mjs';
import { waitFor } from './wait.mjs';
import { Writer } from './writer.mjs';

const NAME = 'seaworthy';
const COMMAND_TIMEOUT_MS = 600_000;

export const isReady = ({ metadata, status }) =>
  metadata.deletionTimestamp === undefined &&
  (status.conditions ?? []).some(({ type, status: value }) => type === 'Ready' && value === 'True');

/** A namespace for one scenario, and the cluster named `seaworthy` in it. */
export class Release {
  /** The runner checks the writes of these writers. */
  writers = [];
  #options;
  #removal;

  constructor(namespace, images) {
    this.namespace = namespace;
    this.images = images;
    /** The working directory of the commands. It contains the repository's `docker` folder. */
    this.directory = resolve(namespace);
    this.#options = {
      cwd: this.directory,
      timeout: COMMAND_TIMEOUT_MS,
      env: {
        ...process.env,
        KUBECONFIG: join(this.directory, 'kubeconfig.yaml'),
        PATH: `${resolve('bin')}:${process.env.PATH}`,
      },
    };
  }

  async create() {
    await mkdir(this.directory);
    await symlink(resolve('docker'), join(this.directory, 'docker'));
    await writeFile(this.#options.env.KUBECONFIG, await readFile(process.env.KUBECONFIG), { mode: 0o600 });
    await this.kubectl('config', 'set-context', '--current', '--namespace', this.namespace);
    await api('POST', '/api/v1/namespaces', { metadata: { name: this.namespace } });
    await provideVolumes();
  }

  /** Removes the namespace. The pods are killed, because they would otherwise wait for their grace period. */
  remove() {
    return (this.#removal ??= this.#remove());
  }

  async #remove() {
    await Promise.all(this.writers.map((writer) => writer.stop()));
    await api('DELETE', `/api/v1/namespaces/${this.namespace}`);
    await this.destroyPods((await this.pods()).map(({ metadata }) => metadata.name));
    await waitFor('the pods to go', async () => (await this.pods()).length === 0);
  }

  /** The path of a kind of object in Kubernetes' core API. */
  path(kind) {
    return `/api/v1/namespaces/${this.namespace}/${kind}`;
  }

  run(program, args, input) {
    return run(program, args, { ...this.#options, input });
  }

  kubectl(...args) {
    return this.run('kubectl', args);
  }

  helm(...args) {
    return this.run('helm', args);
  }

  /** Runs shell commands as they are written in the manual. */
  shell(script) {
    return this.run('bash', ['-euo', 'pipefail', '-c', script]);
  }

  async beginInstall(values) {
    const { repository, current } = this.images;
    // Five pods with the chart's default CPU request would not fit on two cores.
    const defaults = { image: { repository, tag: current }, resources: { requests: { cpu: '50m' } } };
    const input = JSON.stringify({ ...defaults, ...values });
    await this.run('helm', ['install', NAME, 'docker/chart', '-f', '-'], input);
  }

  async install(values = {}) {
    await this.beginInstall(values);
    await this.untilHealthy();
  }

  async beginUpgrade(values) {
    const args = ['upgrade', NAME, 'docker/chart', '--reuse-values', '-f', '-'];
    await this.run('helm', args, JSON.stringify(values));
  }

  async upgrade(values) {
    await this.beginUpgrade(values);
    await this.untilHealthy();
  }

  /** Makes the Secret `seaworthy-tls`. */
  async createTlsSecret() {
    const names = `nodes=${NAME}.${this.namespace}.svc,*.${NAME}-peers.${this.namespace}.svc`;
    await this.run('seaworthy-server', ['certs', 'certs', names]);
    await this.kubectl('create', 'secret', 'generic', `${NAME}-tls`, '--from-file=certs/nodes');
  }

  /** The pods of the StatefulSet, in the order of their names. */
  async pods() {
    const { items } = await api('GET', this.path('pods'));
    return items.filter(({ metadata }) => metadata.ownerReferences?.[0].kind === 'StatefulSet');
  }

  #statefulSet() {
    return api('GET', `/apis/apps/v1/namespaces/${this.namespace}/statefulsets/${NAME}`);
  }

  /**
   * Options for the client library: the address of the Service, root's password, and the CA certificate if the pods
   * have one.
   */
  async clientOptions() {
    const { volumes } = (await this.#statefulSet()).spec.template.spec;
    const read = async (name, key) => atob((await api('GET', `${this.path('secrets')}/${name}`)).data[key]);
    const tls = volumes.find(({ name }) => name === 'tls');
    const ca = tls === undefined ? undefined : await read(tls.secret.secretName, 'ca.crt');
    return {
      endpoints: `${ca === undefined ? 'http' : 'https'}://${NAME}.${this.namespace}.svc:7400`,
      ...(ca === undefined ? {} : { tls: { ca } }),
      user: 'root',
      password: await read(`${NAME}-root`, 'password'),
    };
  }

  /** Runs `use` with a client of the library. */
  async withClient(use) {
    return await withClient(await this.clientOptions(), use);
  }

  async members() {
    return (await this.withClient((kv) => kv.members.list())).members;
  }

  /** The name of the leader's pod. */
  leader() {
    return waitFor('a leader', async () => (await this.members()).find(({ leader }) => leader)?.name);
  }

  /** Waits until `replicas` pods are updated and ready, and the voters of the cluster are exactly those pods. */
  async untilHealthy() {
    await waitFor('a healthy cluster', async () => {
      const { metadata, spec, status } = await this.#statefulSet();
      assert.equal(status.observedGeneration, metadata.generation, 'the controller has not seen the change');
      const names = Array.from({ length: spec.replicas }, (_, ordinal) => `${NAME}-${ordinal}`);
      const stateOf = (pod) => {
        if (pod.metadata.labels['controller-revision-hash'] !== status.updateRevision) return 'outdated';
        return isReady(pod) ? 'ready' : 'not ready';
      };
      assert.deepEqual(
        (await this.pods()).map((pod) => `${pod.metadata.name} ${stateOf(pod)}`),
        names.map((name) => `${name} ready`),
      );
      assert.deepEqual(
        (await this.members()).map(({ name, role, active }) => `${name} ${role} ${active}`).sort(),
        names.map((name) => `${name} voter true`),
      );
      return true;
    });
  }

  /** The process ids of the running servers in these pods. */
  async processesOf(names) {
    const tasks = (await run('ctr', ['tasks', 'ls'])).split('\n').map((line) => line.split(/\s+/));
    return (await this.pods())
      .filter(({ metadata }) => names.includes(metadata.name))
      .flatMap(({ status }) => status.containerStatuses ?? [])
      .flatMap(({ containerID }) => tasks.filter(([id]) => containerID === `containerd://${id}`))
      .filter(([, , state]) => state === 'RUNNING')
      .map(([, pid]) => Number(pid));
  }

  /** Kills the pods simultaneously and without a graceful shutdown, as the loss of their machines would. */
  async destroyPods(names) {
    const pids = await this.processesOf(names);
    // Only stop the servers for now. If a server were killed before its pod is deleted, it would be restarted.
    signalAll(pids, 'SIGSTOP');
    try {
      for (const name of names)
        await api('DELETE', `${this.path('pods')}/${name}?gracePeriodSeconds=0`).catch(ignoreNotFound);
    } finally {
      signalAll(pids, 'SIGKILL');
    }
  }

  /** Starts the client library and two plain HTTP clients, which write through the Service. */
  async startWriter() {
    const options = await this.clientOptions();
    // kube-proxy learns of ready pods a moment after the API does.
    await waitFor('the Service to answer', () => withClient(options, (kv) => kv.count()));
    const clients = [
      libraryClient(options),
      httpClient(options, { keepAlive: true }),
      httpClient(options, { keepAlive: false }),
    ];
    const read = () =>
      this.withClient(async (kv) => {
        const stored = new Map();
        for await (const { key, text } of kv.list()) stored.set(key, text);
        return stored;
      });
    return await this.addWriter(new Writer(clients, read));
  }

  async addWriter(writer) {
    this.writers.push(writer);
    await writer.untilProgress();
    return writer;
  }
}

function signalAll(pids, signal) {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }
}
