import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ChaosError } from '../../../../errors.ts';
import { keepAliveUntil } from '../../../../util/keep-alive.ts';
import { pathWithSbin } from '../../find-program.ts';
import { Child } from '../../process/child.ts';

/**
 * A process that keeps namespaces in existence. They have no name, so the kernel removes them, with their devices and
 * rules, when the last process in them ends. The program must end when its pipes to the runner close.
 */
export class NamespaceHolder {
  readonly child: Child;
  /** Resolves, with the cause, when the process has ended. */
  readonly ended: Promise<ChaosError>;

  constructor(argv: readonly string[], channel?: 'ipc') {
    this.child = new Child(argv, {
      stdio: ['pipe', 'pipe', 'pipe', channel],
      env: { ...process.env, PATH: pathWithSbin(), NODE_OPTIONS: '' },
    }).unref();
    this.ended = this.child.ended.then(
      (end) =>
        new ChaosError('environment_failed', this.child.explain(end, 'the process that holds a namespace')),
    );
  }

  /** Throws once the process has ended, as its id may then belong to a process in another namespace. */
  get pid(): number {
    const { pid, hasExited } = this.child;
    if (pid !== undefined && !hasExited) return pid;
    throw new ChaosError('environment_failed', 'the process that holds a namespace has ended');
  }

  /** Awaits `answer`, but rejects if the process ends first. */
  async expect(answer: Promise<unknown>): Promise<void> {
    const failure = await keepAliveUntil(Promise.race([answer.then(() => undefined), this.ended]));
    if (failure !== undefined) throw failure;
  }

  async stop(): Promise<void> {
    this.child.kill();
    await keepAliveUntil(this.ended);
  }
}

/**
 * The command with which a holder runs the module `name`, resolved relative to `base`. It works both from the sources
 * and from the build.
 */
export function nodeProgram(name: string, base: string): readonly string[] {
  return [process.execPath, fileURLToPath(new URL(`${name}${extname(base)}`, base))];
}
