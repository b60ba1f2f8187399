import { existsSync } from 'node:fs';

import { docker, dockerQuietly } from '../docker/docker-cli.ts';
import { labelFlags } from '../docker/labels.ts';
import { runIn, type Shell } from '../shell.ts';
import { helperImage } from './helper-image.ts';

/** A shell in the network namespace of one start of a container. */
export interface NamespaceShell {
  readonly shell: Shell;
  close(): Promise<void>;
}

/** Enters the network namespaces of containers from outside, so that their images need no tools and no capabilities. */
export class NetworkAccess {
  readonly #runId: string;
  #canEnter: boolean | undefined;
  #helperImage: Promise<string> | undefined;

  /** `useHelper`: also where `nsenter` would do. */
  constructor(runId: string, useHelper: boolean) {
    this.#runId = runId;
    if (useHelper || process.getuid?.() !== 0) this.#canEnter = false;
  }

  /** `namespaceFile`: where the engine has mounted the namespace of the running container, on the engine's machine. */
  async open(container: string, namespaceFile: string): Promise<NamespaceShell> {
    // By the file and not by a process id, which may pass to a process in this computer's own namespace.
    const shell: Shell = (argv) => ['nsenter', `--net=${namespaceFile}`, '--', ...argv];
    if (this.#canEnter === undefined) {
      const tools = await runIn(shell, ['sh', '-c', 'command -v ip && iptables -w -S']).catch(() => '');
      // A container that has just exited says nothing about the next one.
      if (tools !== '' || existsSync(namespaceFile)) this.#canEnter = tools !== '';
    }
    return this.#canEnter ? { shell, close: () => Promise.resolve() } : await this.#startHelper(container);
  }

  async #startHelper(container: string): Promise<NamespaceShell> {
    this.#helperImage ??= helperImage();
    const helper = await docker([
      ...['run', '--detach', '--init', '--no-healthcheck', ...labelFlags(this.#runId)],
      ...['--network', `container:${container}`, '--cap-add', 'NET_ADMIN', '--cap-add', 'NET_RAW'],
      ...['--entrypoint', 'sleep', await this.#helperImage, '2147483647'],
    ]);
    return {
      shell: (argv) => ['docker', 'exec', '--interactive', helper, ...argv],
      close: async () => void (await dockerQuietly(['rm', '--force', '--volumes', helper])),
    };
  }
}
