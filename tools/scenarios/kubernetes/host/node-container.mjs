import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';

import { run } from '../commands.mjs';
import { buildImage, docker, succeeds } from './docker.mjs';
import { ROOT } from './prerequisites.mjs';

const CONTEXT = join(ROOT, 'tools/scenarios/kubernetes/node');

// These settings grant less than --privileged: the container has no network and none of the machine's devices, and /sys
// stays read-only. start.sh does the rest of the setup.
const CONFINEMENT = [
  ...['--network', 'none', '--cgroupns', 'private', '--memory', '6g'],
  ...['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE', 'DAC_READ_SEARCH'].flatMap((name) => ['--cap-add', name]),
  ...['seccomp', 'apparmor', 'systempaths'].flatMap((name) => ['--security-opt', `${name}=unconfined`]),
];

/** The container that holds a complete single-node Kubernetes cluster. */
export class NodeContainer {
  name = 'seaworthy-kubernetes';

  async isRunning() {
    return (await docker('ps', '-q', '--filter', `name=^${this.name}$`)) !== '';
  }

  async start(programs, signal) {
    console.log('Starting Kubernetes');
    await this.remove();
    const image = `${this.name}-node`;
    await buildImage({ context: CONTEXT, target: 'node', tag: image });
    signal.throwIfAborted();
    await docker(
      ...['run', '-d', '--init', '--name', this.name, '--hostname', 'node', ...CONFINEMENT],
      ...['--tmpfs', '/run:exec', '-v', '/var/lib', '-v', `${programs}:/opt/programs:ro`, image],
    );
    const pause = `${this.name}-pause:latest`;
    await buildImage({ context: CONTEXT, target: 'pause', tag: pause });
    try {
      await this.#untilSucceeds('containerd', ['ctr', 'version'], signal);
      await this.importImage(pause);
    } finally {
      await docker('rmi', pause);
    }
  }

  untilReady(signal) {
    return this.#untilSucceeds('Kubernetes to start', ['test', '-e', '/run/ready'], signal);
  }

  #untilSucceeds(what, command, signal) {
    const probe = async () => {
      signal.throwIfAborted();
      if (await succeeds(this.exec(...command))) return true;
      if (await this.isRunning()) return false;
      const output = await run('sh', ['-c', 'docker logs --tail 20 "$0" 2>&1', this.name]);
      throw new Error(`the container ${this.name} has stopped\n${output}`);
    };
    return until(what, probe, { timeoutMs: 600_000, intervalMs: 2000 });
  }

  exec(...command) {
    return docker('exec', this.name, ...command);
  }

  /** Copies an image of the Docker engine to the node's containerd. */
  async importImage(image) {
    const script = 'set -o pipefail; docker save "$0" | docker exec -i "$1" ctr images import -';
    await run('bash', ['-c', script, image, this.name]);
  }

  /** Resolves to whether there were logs. */
  async saveLogs(directory) {
    await rm(directory, { recursive: true, force: true });
    await mkdir(directory, { recursive: true });
    return await succeeds(docker('cp', `${this.name}:/var/log/kubernetes/.`, directory));
  }

  async remove() {
    if (await succeeds(docker('container', 'inspect', this.name))) await docker('rm', '-f', '-v', this.name);
  }
}
