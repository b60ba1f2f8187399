import { once } from 'node:events';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';

import { createAuthority, createCertificate } from '../commands/certs/certificate.ts';
import { DNS_NAME, publishIn } from './dns-name.ts';
import type { Machine, ProcessCluster } from './process-cluster.ts';

const PATH = '/apis/apps/v1/namespaces/tests/statefulsets/kv';
const TOKEN = 'token-of-the-pods';
const DAY_MS = 86_400_000;

/**
 * Simulates a StatefulSet `kv` of up to five pods, which run as processes. It also serves the part of the Kubernetes
 * API that the pods read.
 */
export class FakeStatefulSet {
  readonly pods: readonly [Machine, Machine, Machine, Machine, Machine];
  /** The number of replicas that the fake Kubernetes API reports. */
  replicas = 0;
  isApiDown = false;
  readonly #directory: string;
  readonly #api: Server;

  private constructor(pods: FakeStatefulSet['pods'], directory: string, api: Server) {
    this.pods = pods;
    this.#directory = directory;
    this.#api = api;
    api.on('request', ({ url, headers }, response) => {
      const isAllowed = url === PATH && headers.authorization === `Bearer ${TOKEN}`;
      response.statusCode = this.isApiDown ? 503 : isAllowed ? 200 : 403;
      response.end(JSON.stringify({ kind: 'StatefulSet', spec: { replicas: this.replicas } }));
    });
  }

  static async open(cluster: ProcessCluster): Promise<FakeStatefulSet> {
    const directory = await mkdtemp(join(cluster.directory, 'kubernetes-'));
    const validity = { from: Date.now() - DAY_MS, to: Date.now() + DAY_MS };
    const authority = createAuthority('kubernetes', validity);
    const { certificate, key } = createCertificate(
      { name: 'api', hosts: ['127.0.0.1'] },
      validity,
      authority,
    );
    const files = { namespace: 'tests', token: TOKEN, 'ca.crt': authority.certificate };
    for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
    const api = createServer({ cert: certificate, key }).listen(0, '127.0.0.1');
    await once(api, 'listening');
    const pods = await cluster.machines('kv-0', 'kv-1', 'kv-2', 'kv-3', 'kv-4');
    const port = String((api.address() as AddressInfo).port);
    for (const pod of pods) pod.env = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: port };
    return new FakeStatefulSet(pods, directory, api);
  }

  /** Starts a pod. When the pod is told to stop, it keeps running for as long as its cluster needs it. */
  start(pod: Machine, ...flags: readonly string[]): Machine {
    const set = ['--stateful-set', 'kv', '--service-account-dir', this.#directory];
    return pod.start('--cluster', DNS_NAME, ...set, '--shutdown-wait-ms', '600000', ...flags);
  }

  /** Makes the name of the headless Service resolve to these pods. */
  async publish(...pods: readonly Machine[]): Promise<void> {
    await publishIn(this.#directory, pods);
  }

  /**
   * Starts and stops pods, all at once, as with `podManagementPolicy: Parallel`. The directories of stopped pods are
   * kept.
   */
  async scale(replicas: number, ...flags: readonly string[]): Promise<void> {
    this.replicas = replicas;
    await Promise.all(this.pods.slice(replicas).map((pod) => pod.stop()));
    const wanted = this.pods.slice(0, replicas);
    await this.publish(...wanted);
    await Promise.all(wanted.filter(({ runs }) => !runs).map((pod) => this.start(pod, ...flags).started()));
  }

  close(): void {
    this.#api.close().closeAllConnections();
  }
}
