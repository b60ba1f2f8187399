import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { ChaosError } from '../../../../errors.ts';
import { pathWithSbin } from '../../find-program.ts';

const PACKAGE = fileURLToPath(new URL('../../../../..', import.meta.url));

/**
 * A process that keeps namespaces in existence. They have no name, so the kernel removes them, with their devices and
 * rules, when the last process in them ends. The program must end when its pipes to the runner close.
 */
export class NamespaceHolder {
  readonly child: ChildProcess;
  /** Resolves, with the cause, when the process has ended. */
  readonly ended: Promise<ChaosError>;

  constructor([program = '', ...args]: readonly string[], channel?: 'ipc') {
    this.child = spawn(program, args, {
      // `--import tsx` is looked up from here.
      cwd: PACKAGE,
      // In a session of its own, so that the network outlasts Ctrl-C in a terminal until the run has ended.
      detached: true,
      stdio: ['pipe', 'pipe', 'pipe', channel],
      env: { ...process.env, PATH: pathWithSbin(), NODE_OPTIONS: '' },
    });
    let stderr = '';
    this.child.stderr
      ?.setEncoding('utf8')
      .on('data', (text: string) => (stderr = (stderr + text).slice(-500)));
    this.child.stdin?.on('error', () => undefined);
    this.ended = new Promise<string>((resolve) => {
      this.child.on('error', ({ message }) => resolve(message));
      this.child.once('close', (code, signal) =>
        resolve(
          stderr.trim() || `the process that holds a namespace ended with ${signal ?? `exit code ${code}`}`,
        ),
      );
    }).then((why) => new ChaosError('environment_failed', why));
  }

  /** Throws once the process has ended, as its id may then belong to a process in another namespace. */
  get pid(): number {
    const { pid, exitCode, signalCode } = this.child;
    if (pid !== undefined && exitCode === null && signalCode === null) return pid;
    throw new ChaosError('environment_failed', 'the process that holds a namespace has ended');
  }

  /** Awaits `answer`, but rejects if the process ends first. */
  async expect(answer: Promise<unknown>): Promise<void> {
    const failure = await Promise.race([answer.then(() => undefined), this.ended]);
    if (failure !== undefined) throw failure;
  }

  async stop(): Promise<void> {
    this.child.kill('SIGKILL');
    await this.ended;
  }
}
