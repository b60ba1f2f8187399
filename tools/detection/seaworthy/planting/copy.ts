import { cp, mkdir, mkdtemp, readdir, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

const LEFT_OUT = new Set(['node_modules', 'dist', 'bundle', 'coverage', 'store', '.git', '.nx']);
const SCOPE = '@seaworthy';

/** A copy of the repository's sources, in which bugs can be planted without changing the repository itself. */
export class Copy {
  readonly root: string;
  /** The directory of all packages. */
  readonly packages: string;

  private constructor(root: string) {
    this.root = root;
    this.packages = join(root, 'packages');
  }

  /**
   * Makes a copy whose packages resolve each other within the copy, and resolve all other dependencies in the original
   * repository.
   */
  static async of(repository: string): Promise<Copy> {
    const copy = new Copy(await realpath(await mkdtemp(join(tmpdir(), 'seaworthy-copy-'))));
    try {
      await copy.#fill(repository);
      return copy;
    } catch (error) {
      await copy.remove();
      throw error;
    }
  }

  async #fill(repository: string): Promise<void> {
    await cp(repository, this.root, {
      recursive: true,
      filter: (path) => path === repository || !LEFT_OUT.has(basename(path)),
    });
    const [from, to] = [join(repository, 'node_modules'), join(this.root, 'node_modules')];
    await mkdir(join(to, SCOPE), { recursive: true });
    for (const name of await readdir(from))
      if (name !== SCOPE && !name.startsWith('.'))
        await symlink(join(from, name), join(to, name), 'junction');
    for (const name of await readdir(this.packages))
      await symlink(join(this.packages, name), join(to, SCOPE, name), 'junction');
    await symlink(join(from, SCOPE, 'test-support'), join(to, SCOPE, 'test-support'), 'junction');
  }

  /** `file` is relative to `packages/`. */
  async write(file: string, text: string): Promise<void> {
    await writeFile(join(this.packages, ...file.split('/')), text);
  }

  async remove(): Promise<void> {
    await rm(this.root, { recursive: true, force: true, maxRetries: 5 });
  }
}
