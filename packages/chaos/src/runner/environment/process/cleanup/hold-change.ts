import { ChaosError } from '../../../../errors.ts';
import type { Shell } from '../../shell.ts';
import { Child, type ChildEnd } from '../child.ts';

/** A change to a machine, as two scripts for `sh` that get the same arguments. */
export interface Change {
  /** Ends at the first command that fails. */
  readonly apply: string;
  /** Also runs after an `apply` that failed. */
  readonly undo: string;
  readonly args: readonly string[];
}

/**
 * Applies a change through `shell`, and resolves with a function that undoes it. A shell process on the target waits
 * until its input closes and then undoes the change, so the change is undone even after SIGKILL of the runner. Both
 * applying and undoing fail with `environment_failed`.
 */
export async function holdChange(shell: Shell, { apply, undo, args }: Change): Promise<() => Promise<void>> {
  const script = `trap '' HUP INT TERM PIPE
(set -e\n${apply}\n) >/dev/null
[ $? = 0 ] && echo && read -r _
${undo}`;
  const child = new Child(shell(['sh', '-c', script, 'sh', ...args]));
  const failure = (end: ChildEnd): ChaosError =>
    new ChaosError('environment_failed', child.explain(end, 'the shell'));
  await new Promise((resolve, reject) => {
    child.onOutput(resolve);
    void child.ended.then((end) => reject(failure(end)));
  });
  child.unref();
  return async () => {
    const end = await child.close();
    if (end.code !== 0) throw failure(end);
  };
}
