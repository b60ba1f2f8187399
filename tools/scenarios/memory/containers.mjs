import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';

import { until } from '@seaworthy/test-support';

import { ContainerCluster, docker, NODES, PEERS } from '../container-cluster.mjs';

/** Servers in containers that have a memory limit and no swap. */
export class Containers extends ContainerCluster {
  /**
   * The highest resident memory of any server, in bytes. It includes the code of Node.js, which may not count towards
   * the container's limit.
   */
  peakBytes = 0;
  /** The nodes that were ever started. */
  launched = new Set();
  #image;
  #defaults;

  /** `defaults`: the `bundle` of the server, `mebibytes` of memory, and further `flags`. */
  constructor(image, ports, defaults) {
    super('memory', ports);
    this.#image = image;
    this.#defaults = defaults;
  }

  async create(options) {
    await this.createNetwork();
    await this.start(NODES, options);
  }

  /** Starts new containers on the data of `nodes`, and waits until they are ready. */
  async start(nodes, options) {
    await Promise.all(nodes.map((node) => this.launch(node, options)));
    await Promise.all(nodes.map((node) => this.#untilReady(node)));
  }

  /** Starts a container without waiting for its server. A node that is not among `NODES` joins them. */
  async launch(node, options) {
    await this.#run(node, { ...this.#defaults, ...options });
    this.launched.add(node);
  }

  /** Kills the servers, and keeps their data. Fails if any of them has already exited. */
  async kill(nodes) {
    for (const node of nodes) await this.measure(node);
    await this.discard(nodes);
  }

  /** Records the server's peak memory. Fails if the server has exited. */
  async measure(node) {
    assert.equal(await this.stateOf(node), 'running', `${node} has ended`);
    const status = await docker('exec', this.container(node), 'cat', '/proc/1/status');
    this.peakBytes = Math.max(this.peakBytes, Number(/VmHWM:\s+(\d+) kB/.exec(status)[1]) * 1024);
  }

  stateOf(node) {
    return this.inspect(node, '{{if .State.OOMKilled}}out of memory{{else}}{{.State.Status}}{{end}}');
  }

  logOf(node) {
    return docker('logs', this.container(node));
  }

  /** Changes the limits of running containers. */
  resize(nodes, mebibytes) {
    const limit = ['--memory', `${mebibytes}m`, '--memory-swap', `${mebibytes}m`];
    return docker('update', ...limit, ...nodes.map((node) => this.container(node)));
  }

  /** Stops the process of a server without ending it. */
  pause(node) {
    return docker('pause', this.container(node));
  }

  unpause(node) {
    return docker('unpause', this.container(node));
  }

  async metric(node, name) {
    const { body } = await this.request(node, '/metrics');
    return Number(new RegExp(`^seaworthy_${name} (\\S+)`, 'm').exec(body)?.[1]);
  }

  /** Avoids `fetch`, which may never settle if Docker's proxy closes a connection immediately. */
  async request(node, path, method = 'GET', body = '') {
    // The timeout applies to silence, not to the whole request, because eight lists of a million keys amount to 600 MB
    // of JSON.
    const sent = request(`http://${this.endpointOf(node)}${path}`, { method, agent: false, timeout: 30_000 });
    sent.on('timeout', () =>
      sent.destroy(new Error(`${node} has sent nothing for 30 s in answer to ${path}`)),
    );
    const [response] = await once(sent.end(body), 'response');
    return { ok: response.statusCode < 300, body: await text(response) };
  }

  #run(node, { bundle, mebibytes, flags = [] }) {
    const membership = NODES.includes(node)
      ? ['--cluster', PEERS]
      : ['--join', NODES.map((peer) => `${peer}:7500`).join(',')];
    return this.run(node, [
      ...['--memory', `${mebibytes}m`, '--memory-swap', `${mebibytes}m`, '-v', `${bundle}:/server.mjs:ro`],
      ...[this.#image, 'node', '/server.mjs', '--insecure', '--data-dir', '/data'],
      ...['--listen-clients', '0.0.0.0:7400', '--listen-peers', '0.0.0.0:7500'],
      ...['--advertise-clients', `http://${this.endpointOf(node)}`, ...membership, ...flags],
    ]);
  }

  async #untilReady(node) {
    const check = async () => {
      const isReady = await this.request(node, '/readyz').then(
        ({ ok }) => ok,
        () => false,
      );
      const state = await this.stateOf(node);
      return isReady || state !== 'running' ? state : undefined;
    };
    assert.equal(
      await until(`${node} to be ready`, check, { retryOnError: true, timeoutMs: 180_000 }),
      'running',
      `${node} did not start`,
    );
  }
}
