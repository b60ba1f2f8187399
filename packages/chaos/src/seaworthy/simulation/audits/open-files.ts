import type { FileHandle, FileSystem } from '@seaworthy/storage-fs';

/** The files that are open on one disk. */
export class OpenFiles {
  readonly #paths = new Map<FileHandle, string>();

  constructor(disk: FileSystem) {
    const open = disk.open.bind(disk);
    disk.open = async (path, mode) => {
      const file = await open(path, mode);
      this.#paths.set(file, path);
      const close = (): Promise<void> => {
        this.#paths.delete(file);
        return file.close();
      };
      return { ...file, close };
    };
  }

  get paths(): readonly string[] {
    return [...this.#paths.values()];
  }

  /** Called when the process has ended, which closes all its files. */
  clear(): void {
    this.#paths.clear();
  }
}
