import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { createInterface } from 'node:readline';

import { ChaosError } from '../../../../errors.ts';

/** The process that keeps a disk frozen. It thaws the disk when its input ends, and so also when the runner dies. */
export class Freezer {
  /** Resolves when the disk is frozen. */
  readonly frozen: Promise<void>;
  /** In how many freezes a thread of the node waited. */
  blocked = 0;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #ended: Promise<string>;

  /** `argv`: the command `freeze` of the disk tool. */
  constructor([program = '', ...args]: readonly string[]) {
    // In a session of its own, so that a signal to the runner's process group cannot end it before the thaw.
    const child = (this.#child = spawn(program, args, { detached: true }));
    let stderr = '';
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    child.stdin.on('error', () => undefined);
    this.#ended = new Promise((resolve) => {
      child.once('error', (error) => resolve(error.message));
      child.once('close', () => resolve(stderr.trim()));
    });
    this.frozen = new Promise((resolve, reject) => {
      createInterface({ input: child.stdout }).on('line', (line) => {
        if (line === 'frozen') resolve();
        if (line === 'blocked') this.blocked += 1;
      });
      void this.#ended.then((why) => reject(new ChaosError('environment_failed', `no freeze: ${why}`)));
    });
  }

  async thaw(): Promise<void> {
    this.#child.stdin.end();
    await this.#ended;
  }
}
