import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';

import { until } from '@seaworthy/test-support';

export const MIB = 1_048_576;
export const NODES = ['n1', 'n2', 'n3'];

const run = promisify(execFile);
const docker = async (...args) => (await run('docker', args, { maxBuffer: 64 * MIB })).stdout.trim();

/** The image of `offline-base-image.sh` where it was built, or else that of Node.js. */
export function baseImage() {
  const offline = 'seaworthy-base:bookworm';
  return docker('image', 'inspect', offline).then(
    () => offline,
    () => 'node:24-bookworm-slim',
  );
}

/** Three servers in containers that have a memory limit and no swap. */
export class Containers {
  /** The most resident memory that a server had, in bytes. It includes the code of Node.js, which the container may not be charged for. */
  peakBytes = 0;
  #name = `seaworthy-memory-${process.pid}`;
  #image;
  #ports;
  #defaults;

  /** `defaults`: the `bundle` of the server, `mebibytes` of memory, and further `flags`. */
  constructor(image, ports, defaults) {
    this.#image = image;
    this.#ports = ports;
    this.#defaults = defaults;
  }

  get endpoints() {
    return this.#ports.map((port) => `127.0.0.1:${port}`);
  }

  endpointOf(node) {
    return this.endpoints[NODES.indexOf(node)];
  }

  async create(options) {
    process.once('exit', this.remove);
    await docker('network', 'create', this.#name);
    await this.start(NODES, options);
  }

  /** Starts new containers on the data of `nodes`, and waits until they are ready. */
  async start(nodes, options) {
    await Promise.all(nodes.map((node) => this.#run(node, { ...this.#defaults, ...options })));
    await Promise.all(nodes.map((node) => this.#untilReady(node)));
  }

  /** Kills servers, none of which may have ended before, and keeps their data. */
  async kill(nodes) {
    for (const node of nodes) await this.measure(node);
    await this.discard(nodes);
  }

  /** Removes containers, whether they run or not, and keeps their data. */
  async discard(nodes) {
    await docker('rm', '-f', ...nodes.map((node) => this.#container(node)));
  }

  /** Fails if the server has ended, and notes the most memory that it had. */
  async measure(node) {
    assert.equal(await this.stateOf(node), 'running', `${node} has ended`);
    const status = await docker('exec', this.#container(node), 'cat', '/proc/1/status');
    this.peakBytes = Math.max(this.peakBytes, Number(/VmHWM:\s+(\d+) kB/.exec(status)[1]) * 1024);
  }

  stateOf(node) {
    const format = '{{if .State.OOMKilled}}out of memory{{else}}{{.State.Status}}{{end}}';
    return docker('inspect', '-f', format, this.#container(node));
  }

  logOf(node) {
    return docker('logs', this.#container(node));
  }

  /** Stops the process of a server without ending it. */
  pause(node) {
    return docker('pause', this.#container(node));
  }

  unpause(node) {
    return docker('unpause', this.#container(node));
  }

  async metric(node, name) {
    const { body } = await this.request(node, '/metrics');
    return Number(new RegExp(`^seaworthy_${name} (\\S+)`, 'm').exec(body)?.[1]);
  }

  /** Not by `fetch`, which may never settle when Docker's proxy closes a connection at once. */
  async request(node, path, method = 'GET', body = '') {
    const options = { method, agent: false, signal: AbortSignal.timeout(30_000) };
    const [response] = await once(
      request(`http://${this.endpointOf(node)}${path}`, options).end(body),
      'response',
    );
    return { ok: response.statusCode < 300, body: await text(response) };
  }

  /** Removes containers, data and network. It is synchronous, so that it also works when the process exits. */
  remove = () => {
    process.off('exit', this.remove);
    const names = NODES.map((node) => this.#container(node));
    spawnSync('docker', ['rm', '-f', ...names]);
    spawnSync('docker', ['volume', 'rm', ...names]);
    spawnSync('docker', ['network', 'rm', this.#name]);
  };

  #container(node) {
    return `${this.#name}-${node}`;
  }

  #run(node, { bundle, mebibytes, flags = [] }) {
    return docker(
      ...['run', '-d', '--name', this.#container(node), '--hostname', node],
      ...['--memory', `${mebibytes}m`, '--memory-swap', `${mebibytes}m`],
      ...['--network', this.#name, '--network-alias', node, '-p', `${this.endpointOf(node)}:7400`],
      ...['-v', `${this.#container(node)}:/data`, '-v', `${bundle}:/server.mjs:ro`],
      ...[this.#image, 'node', '/server.mjs', '--insecure', '--data-dir', '/data'],
      ...['--listen-clients', '0.0.0.0:7400', '--listen-peers', '0.0.0.0:7500'],
      ...['--advertise-clients', `http://${this.endpointOf(node)}`],
      ...['--cluster', NODES.map((each) => `${each}=${each}:7500`).join(','), ...flags],
    );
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
