import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { Plan } from './plan.ts';

/** The files that are stored for a failure. */
export interface StoredFailure {
  /** The shrunk plan. */
  readonly planFile: string;
  /** The plan as it was generated. */
  readonly originalFile: string;
  /** The trace of the shrunk plan; null if the plan could not be run again. */
  readonly traceFile: string | null;
  /**
   * The shrunk plan is run again to write the trace file. This says whether that run produced the same trace as the
   * earlier run of the plan. Null if the plan could not be run again.
   */
  readonly repeats: boolean | null;
}

/** The folder of one failing seed, inside the folder of the whole run. */
export class FailureFolder {
  readonly #path: string;

  private constructor(path: string) {
    this.#path = path;
  }

  static async create(root: string, seed: number): Promise<FailureFolder> {
    const path = join(root, `seed-${seed}`);
    await mkdir(path, { recursive: true });
    return new FailureFolder(path);
  }

  get traceFile(): string {
    return join(this.#path, 'trace.txt');
  }

  async writePlans(original: Plan, shortened: Plan): Promise<void> {
    await writeFile(this.#originalFile, toJson(original));
    await writeFile(this.#planFile, toJson(shortened));
  }

  kept({ hasTrace, repeats }: { hasTrace: boolean; repeats: boolean | null }): StoredFailure {
    return {
      planFile: this.#planFile,
      originalFile: this.#originalFile,
      traceFile: hasTrace ? this.traceFile : null,
      repeats,
    };
  }

  get #planFile(): string {
    return join(this.#path, 'plan.json');
  }

  get #originalFile(): string {
    return join(this.#path, 'original.json');
  }
}

function toJson(plan: Plan): string {
  return `${JSON.stringify(plan, null, 2)}\n`;
}
