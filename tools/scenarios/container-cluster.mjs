// Three servers in containers, for the scenarios that need real containers. The cluster owns the network, the volumes
// and the published ports. A scenario chooses the image and its options, and decides when a server is ready.
import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';

export const NODES = ['n1', 'n2', 'n3'];
/** The value of the server's option `cluster`. */
export const PEERS = NODES.map((node) => `${node}=${node}:7500`).join(',');

const MAX_OUTPUT_BYTES = 64 * 1_048_576;
const run = promisify(execFile);

/** Runs Docker's command, and resolves with what it printed. */
export async function docker(...args) {
  return (await run('docker', args, { maxBuffer: MAX_OUTPUT_BYTES })).stdout.trim();
}

/** The image that `offline-base-image.sh` builds, or undefined if it has not been built. */
export function offlineBaseImage() {
  const image = 'seaworthy-base:bookworm';
  return docker('image', 'inspect', image).then(
    () => image,
    () => undefined,
  );
}

export class ContainerCluster {
  #name;
  #ports;

  /** `ports`: the port of this machine at which each node serves clients. */
  constructor(scenario, ports) {
    this.#name = `seaworthy-${scenario}-${process.pid}`;
    this.#ports = ports;
  }

  /** The nodes in `NODES`, plus one node that may join them for each additional port. */
  get nodes() {
    return this.#ports.map((_, at) => `n${at + 1}`);
  }

  get endpoints() {
    return this.#ports.map((port) => `127.0.0.1:${port}`);
  }

  endpointOf(node) {
    return this.endpoints[this.nodes.indexOf(node)];
  }

  /** The name of a node's container, and of its volume. */
  container(node) {
    return `${this.#name}-${node}`;
  }

  async createNetwork() {
    process.once('exit', this.remove);
    await docker('network', 'create', this.#name);
  }

  /** Starts a new container on the node's volume. `args` are further options of `docker run`, the image and its command. */
  run(node, args) {
    const name = this.container(node);
    return docker(
      ...['run', '-d', '--name', name, '--hostname', node, '-v', `${name}:/data`],
      ...['--network', this.#name, '--network-alias', node, '-p', `${this.endpointOf(node)}:7400`],
      ...args,
    );
  }

  inspect(node, format) {
    return docker('inspect', '-f', format, this.container(node));
  }

  /** Removes containers, whether they run or not, and keeps their data. */
  async discard(nodes) {
    await docker('rm', '-f', ...nodes.map((node) => this.container(node)));
  }

  /** Removes containers, data and network. It is synchronous, so that it also works when the process exits. */
  remove = () => {
    process.off('exit', this.remove);
    const names = this.nodes.map((node) => this.container(node));
    spawnSync('docker', ['rm', '-f', ...names]);
    spawnSync('docker', ['volume', 'rm', ...names]);
    spawnSync('docker', ['network', 'rm', this.#name]);
  };
}
