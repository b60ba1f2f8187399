import { spawn } from 'node:child_process';

import { ChaosError } from '../../../../errors.ts';
import type { Shell } from '../../shell.ts';

/** A change to a machine, as two scripts for `sh` that get the same arguments. */
export interface Change {
  /** Ends at the first command that fails. */
  readonly apply: string;
  /** Also runs after an `apply` that failed. */
  readonly undo: string;
  readonly args: readonly string[];
}

/**
 * Applies a change where `shell` leads, and resolves with how to undo it. A shell there waits for the end of its
 * input, so it also undoes the change after SIGKILL of the runner. Both fail with `environment_failed`.
 */
export async function holdChange(shell: Shell, { apply, undo, args }: Change): Promise<() => Promise<void>> {
  const script = `trap '' HUP INT TERM PIPE
(set -e\n${apply}\n) >/dev/null
[ $? = 0 ] && echo && read -r _
${undo}`;
  const [program = '', ...rest] = shell(['sh', '-c', script, 'sh', ...args]);
  // In a session of its own, so that a signal to the runner's process group spares it.
  const child = spawn(program, rest, { detached: true });
  let complaint = '';
  child.stderr
    .setEncoding('utf8')
    .on('data', (text: string) => (complaint = (complaint + text).slice(-2000)));
  child.stdin.on('error', () => undefined);
  child.once('error', (error) => (complaint = error.message));
  const closed = new Promise<number | null>((resolve) => child.once('close', resolve));
  const failure = (): ChaosError =>
    new ChaosError('environment_failed', complaint.trim() || 'the shell ended');
  await new Promise((resolve, reject) => {
    child.stdout.once('data', resolve);
    void closed.then(() => reject(failure()));
  });
  return async () => {
    child.stdin.end();
    if ((await closed) !== 0) throw failure();
  };
}
