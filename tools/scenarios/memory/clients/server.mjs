import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { freePorts, until } from '@seaworthy/test-support';

import { docker } from '../../container-cluster.mjs';

/** The program `node` of a major version, from npm. */
export function nodeOf(major) {
  const args = ['exec', '--yes', '--package', `node@${major}`, '--', 'node', '-p', 'process.execPath'];
  return execFileSync('npm', args, { encoding: 'utf8' }).trim();
}

/**
 * One server in a container with a memory limit. It uses the host's network, because Docker's proxy would keep reading
 * on behalf of clients that have stopped reading.
 */
export class LimitedServer {
  /** @type {{ port: number, linesPort: number, healthPort: number, tls?: { ca: string } }} */
  address;
  #id;

  static async start({ image, bundle, mebibytes, node, isEncrypted, directory, flags }) {
    const server = new LimitedServer();
    const [port, linesPort, healthPort, peerPort] = await freePorts(4);
    const certificates = join(directory, 'certs', 'n1');
    if (isEncrypted)
      execFileSync(process.execPath, [bundle, 'certs', join(directory, 'certs'), 'n1=127.0.0.1']);
    const tls = isEncrypted ? { ca: readFileSync(join(certificates, 'ca.crt'), 'utf8') } : undefined;
    server.address = { port, linesPort, healthPort, tls };
    server.#id = await docker(
      ...['run', '-d', '--network', 'host', '--ulimit', 'nofile=20000', '--user', String(process.getuid())],
      ...['--memory', `${mebibytes}m`, '--memory-swap', `${mebibytes}m`, '-v', `${directory}:${directory}`],
      ...[
        '-v',
        `${bundle}:/server.mjs:ro`,
        '-v',
        `${node}:/node:ro`,
        '--entrypoint',
        '/node',
        image,
        '/server.mjs',
      ],
      ...[
        '--node-id',
        'n1',
        '--data-dir',
        join(directory, 'data'),
        '--listen-peers',
        `127.0.0.1:${peerPort}`,
      ],
      ...['--listen-clients', `127.0.0.1:${port}`, '--listen-lines', `127.0.0.1:${linesPort}`],
      ...['--listen-health', `127.0.0.1:${healthPort}`, ...(isEncrypted ? ['--tls-dir', certificates] : [])],
      ...(flags ?? []),
    );
    process.once('exit', server.remove);
    await server.#untilReady();
    return server;
  }

  /** Kills the server, and starts it on the same data. */
  async restart() {
    await docker('restart', '-t', '0', this.#id);
    await this.#untilReady();
  }

  #untilReady() {
    const check = () =>
      fetch(`http://127.0.0.1:${this.address.healthPort}/readyz`).then(
        ({ ok }) => ok || undefined,
        () => this.peakBytes().then(() => undefined),
      );
    return until('the server to be ready', check, { timeoutMs: 180_000 });
  }

  metric = async (name) => {
    const body = await (await fetch(`http://127.0.0.1:${this.address.healthPort}/metrics`)).text();
    return Number(new RegExp(`^seaworthy_${name} (\\S+)`, 'm').exec(body)?.[1]);
  };

  /** The peak resident memory so far. Fails if the server has exited. */
  async peakBytes() {
    const format =
      '{{.State.Pid}} {{if .State.OOMKilled}}out of memory{{else}}exit code {{.State.ExitCode}}{{end}}';
    const [, pid, end] = /(\d+) (.*)/.exec(await docker('inspect', '-f', format, this.#id));
    assert.notEqual(pid, '0', `the server has ended: ${end}`);
    const status = await docker('exec', this.#id, 'cat', '/proc/1/status');
    const kibibytes = /VmHWM:\s+(\d+) kB/.exec(status)?.[1];
    assert.ok(kibibytes !== undefined, 'the server has just ended');
    return Number(kibibytes) * 1024;
  }

  remove = () => {
    process.off('exit', this.remove);
    spawnSync('docker', ['rm', '-f', this.#id]);
  };
}
