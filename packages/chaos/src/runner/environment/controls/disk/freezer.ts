import { ChaosError } from '../../../../errors.ts';
import { Child } from '../../process/child.ts';

/** The process that keeps a disk frozen. It thaws the disk when its input ends, and so also when the runner dies. */
export class Freezer {
  /** Resolves when the disk is frozen. */
  readonly frozen: Promise<void>;
  /** The number of freezes during which a thread of the node waited for the disk. */
  blocked = 0;
  readonly #child: Child;

  /** `argv`: the command `freeze` of the disk tool. */
  constructor(argv: readonly string[]) {
    const child = (this.#child = new Child(argv));
    this.frozen = new Promise((resolve, reject) => {
      child.onLine((line) => {
        if (line === 'frozen') {
          child.unref();
          resolve();
        }
        if (line === 'blocked') this.blocked += 1;
      });
      void child.ended.then((end) =>
        reject(new ChaosError('environment_failed', `the disk could not be frozen: ${child.explain(end)}`)),
      );
    });
  }

  async thaw(): Promise<void> {
    await this.#child.close();
  }
}
