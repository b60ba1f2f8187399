import { chmod, mkdir, readFile, rename, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { connect } from 'node:tls';

import { runServerCommand } from '../system/server.ts';

const RESPONSE_TIMEOUT_MS = 1000;
/** A name that every node's certificate contains. Peers verify a node against this name, whatever its address. */
export const PEER_NAME = 'nodes.seaworthy';
/** The user named in the client certificate that has all permissions. */
export const ADMIN = 'admin';

/** The certificates of a cluster, as `seaworthy-server certs` makes them. */
export class Certificates {
  readonly #folder: string;
  #versions = 0;

  /** The files of node `n1` are in `current/n1`, and so on. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /**
   * Creates or renews all certificates atomically, so that a node that starts meanwhile finds matching files.
   */
  async make(nodes: readonly string[], others: readonly string[] = []): Promise<void> {
    const names = nodes.map((node) => `${node}=${PEER_NAME}`);
    await runServerCommand('certs', this.#at('made'), ...names, ...others);
    const version = `version-${++this.#versions}`;
    await mkdir(this.#at(version));
    for (const node of nodes) {
      // Servers in containers run as another user. The keys are worthless outside this run.
      await chmod(this.#at('made', node), 0o755);
      await chmod(this.#at('made', node, 'tls.key'), 0o644);
      await rename(this.#at('made', node), this.#at(version, node));
    }
    await symlink(version, this.#at('next'));
    await rename(this.#at('next'), this.#at('current'));
  }

  async authority(): Promise<string> {
    return await readFile(this.#at('made', 'ca.crt'), 'utf8');
  }

  async ofAdmin(): Promise<{ readonly cert: string; readonly key: string }> {
    const read = (name: string): Promise<string> => readFile(this.#at('made', ADMIN, name), 'utf8');
    return { cert: await read('tls.crt'), key: await read('tls.key') };
  }

  #at(...names: readonly string[]): string {
    return join(this.#folder, ...names);
  }
}

/** The fingerprint of the certificate that a server presents to clients. */
export async function shownAt(clientUrl: string, ca: string): Promise<string> {
  const { hostname: host, port } = new URL(clientUrl);
  const socket = connect({ host, port: Number(port), ca });
  try {
    return await new Promise((resolve, reject) => {
      socket.once('secureConnect', () => resolve(socket.getPeerCertificate().fingerprint256));
      socket.once('error', reject);
      socket.setTimeout(RESPONSE_TIMEOUT_MS, () => reject(new Error('no answer')));
    });
  } finally {
    socket.destroy();
  }
}
