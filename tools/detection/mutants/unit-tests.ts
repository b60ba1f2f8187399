import { join, posix } from 'node:path';

import type { Copy } from './copy.ts';
import { runTests, type TestCatch, type TestRun } from './run-tests.ts';
import { PACKAGES } from './sources.ts';

/** Bundles all that a server consists of, for tests that start it as a process. */
const SERVER = 'kv-server/bundle.mjs';

/**
 * Nearby tests are short. If none ends for this long, timing them without the mutant is quicker than waiting.
 */
const SUSPICIOUS_MS = 30_000;

/** One file of the copy, as it is and with a mutant. */
export interface Changed {
  readonly file: string;
  readonly sound: string;
  readonly text: string;
}

/** Runs, in a copy of the repository, the unit tests that import a changed file. */
export class UnitTests {
  readonly #copy: Copy;
  readonly #signal: AbortSignal;
  /** Test files that pass without a mutant. */
  readonly #baseline = new Set<string>();
  readonly #broken = new Set<string>();

  constructor(copy: Copy, signal: AbortSignal) {
    this.#copy = copy;
    this.#signal = signal;
  }

  /** Test files that fail without a mutant, and are not run any more. */
  get broken(): readonly string[] {
    return [...this.#broken];
  }

  /**
   * Looks for what was changed in the copy: in its own package, in those that build on it, and last in the tests of whole servers,
   * which take minutes.
   */
  async detect(changed: Changed): Promise<TestCatch | null> {
    const [owner = ''] = changed.file.split('/');
    const usedBy = PACKAGES.find(({ name }) => name === owner)?.usedBy ?? [];
    for (const name of [owner, ...usedBy]) {
      const caught = await this.#detectIn(name, this.#leadingTo(changed.file), changed);
      if (caught !== null) return caught;
    }
    return await this.#detectIn('kv-server', this.#leadingTo(SERVER), changed);
  }

  /** Runs the tests of the changed file itself, and then those of its directory. */
  async detectNearby(changed: Changed): Promise<TestCatch | null> {
    const [owner = '', ...parts] = changed.file.split('/');
    const { dir, name } = posix.parse(parts.join('/'));
    const files = ['', '.heavy'].map((kind) => `${dir}/${name}${kind}.test.ts`);
    const own = await this.#detectIn(owner, ['run', ...files], changed);
    return own ?? (await this.#detectIn(owner, ['run', `${dir}/`], changed));
  }

  #leadingTo(file: string): TestRun['command'] {
    return ['related', join(this.#copy.packages, ...file.split('/'))];
  }

  /** Runs tests of a package. A failure counts only if it repeats, and the test passes without the mutant. */
  async #detectIn(owner: string, all: TestRun['command'], changed: Changed): Promise<TestCatch | null> {
    const doubtful: string[] = [];
    for (;;) {
      const isNearby = all[0] === 'run';
      const caught = await this.#run(owner, all, doubtful, isNearby ? SUSPICIOUS_MS : undefined);
      if (caught === null) return null;
      const alone = caught.file === null ? all : (['run', caught.file] as const);
      const beganMs = performance.now();
      if (!(await this.#passesUnmutated(caught, alone, changed))) continue;
      const timeoutMs = SUSPICIOUS_MS + 2 * (performance.now() - beganMs);
      const again = await this.#run(owner, alone, [], caught.file === null ? timeoutMs : undefined);
      if (again !== null) return again;
      if (caught.file === null) return null;
      doubtful.push(caught.file);
    }
  }

  /** Whether the failed test passes without the mutant. */
  async #passesUnmutated(caught: TestCatch, alone: TestRun['command'], changed: Changed): Promise<boolean> {
    if (caught.file !== null && this.#baseline.has(nameOf(caught))) return true;
    await this.#copy.write(changed.file, changed.sound);
    const broken = await this.#run(caught.package, alone);
    await this.#copy.write(changed.file, changed.text);
    if (broken === null) this.#baseline.add(nameOf(caught));
    else if (broken.file !== null && !this.#broken.has(nameOf(broken))) this.#broken.add(nameOf(broken));
    else throw new Error(`the unit tests of ${caught.package} do not run without a mutant: ${broken.test}`);
    return broken === null;
  }

  async #run(
    owner: string,
    command: TestRun['command'],
    doubtful: readonly string[] = [],
    quietMs?: number,
  ): Promise<TestCatch | null> {
    const broken = this.broken.filter((name) => name.startsWith(`${owner}/`));
    const leaveOut = [...doubtful, ...broken.map((name) => name.slice(owner.length + 1))];
    return await runTests(this.#copy, { package: owner, command, leaveOut, quietMs, signal: this.#signal });
  }
}

function nameOf({ package: owner, file }: TestCatch): string {
  return `${owner}/${file ?? ''}`;
}
