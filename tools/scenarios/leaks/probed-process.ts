import { execFileSync, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';

import { withDeadline } from '@seaworthy/test-support';

import { nodeOf } from '../memory/clients/server.mjs';
import type { ProbeOrder, Usage } from './probe.ts';

const PROBE = new URL('probe.ts', import.meta.url).href;
const DOCKERFILE = new URL('../../../docker/Dockerfile', import.meta.url);

/**
 * Finds the Node.js version that the Docker image uses. It is the running Node.js if that has the same major version,
 * and otherwise a build from npm.
 */
export function nodeOfImage(): { readonly program: string; readonly version: string } {
  const major = /^ARG BASE_IMAGE=node:(\d+)/m.exec(readFileSync(DOCKERFILE, 'utf8'))?.[1];
  if (major === undefined) throw new Error('expected the Dockerfile to name its version of Node.js');
  const program = process.version.startsWith(`v${major}.`) ? process.execPath : nodeOf(major);
  return { program, version: execFileSync(program, ['--version'], { encoding: 'utf8' }).trim() };
}

/** How to start a program with the probe in it. */
export const PROBED: { readonly nodeFlags: readonly string[]; readonly stdio: StdioOptions } = {
  // These flags keep V8's own memory steady. The data that V8 records for its optimizing compilers would grow by a
  // megabyte during a short load, and discarding unused bytecode would hide a leak.
  nodeFlags: [
    '--expose-gc',
    '--max-opt=1',
    '--no-lazy-feedback-allocation',
    '--no-flush-bytecode',
    '--import',
    PROBE,
  ],
  stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
};

/** A process that was started with {@link PROBED}. It ends with this process. */
export class ProbedProcess {
  readonly name: string;
  /** Rejects when the program has ended. */
  readonly failure: Promise<never>;
  readonly #child: ChildProcess;

  constructor(name: string, child: ChildProcess) {
    this.name = name;
    this.#child = child;
    this.failure = once(this.#child, 'exit').then(([code, signal]) => {
      throw new Error(`${name} ended with ${String(code ?? signal)}`);
    });
    this.failure.catch(() => undefined);
    process.once('exit', () => this.kill());
  }

  usage(order: ProbeOrder = {}): Promise<Usage> {
    return withDeadline(`the probe of ${this.name}`, this.ask<Usage>('probe', order));
  }

  /** Sends `{ [topic]: order }`, and returns the property `topic` of the reply. */
  ask<Reply>(topic: string, order: object): Promise<Reply> {
    const child = this.#child;
    const reply = new Promise<Reply>((resolve) =>
      // A server sends messages of its own too.
      child.on('message', function onMessage(message: Record<string, Reply>) {
        if (message[topic] === undefined) return;
        child.off('message', onMessage);
        resolve(message[topic]);
      }),
    );
    child.send({ [topic]: order }, () => undefined);
    return Promise.race([reply, this.failure]);
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }
}
