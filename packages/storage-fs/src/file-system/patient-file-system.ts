import type { Clock } from '@seaworthy/core';

import { isOutOfDescriptors } from '../errors.ts';
import { Shortage } from '../shortage.ts';
import type { WarningListener } from '../warnings.ts';
import type { DirectoryEntry, FileHandle, FileKind, FileLock, FileSystem, OpenMode } from './file-system.ts';

/** The delay before a call that found no free descriptor is retried, in milliseconds. */
const RETRY_MS = 100;

/**
 * A file system that waits and retries when too many files are open, in this process or on the whole machine. The
 * system reports that error before it does anything, so the call can safely be repeated.
 */
export class PatientFileSystem implements FileSystem {
  readonly #inner: FileSystem;
  readonly #shortage: Shortage;
  readonly #limitMs: number;

  /** After `limitMs` milliseconds, a call fails with the system's error. */
  constructor(inner: FileSystem, clock: Clock, onWarning: WarningListener, limitMs: number) {
    this.#inner = inner;
    this.#limitMs = limitMs;
    const [warning, isMissing] = ['descriptors_low', isOutOfDescriptors] as const;
    this.#shortage = new Shortage({ clock, onWarning, warning, isMissing, retryMs: RETRY_MS });
  }

  /** Whether a call is waiting for a free descriptor. */
  get isWaiting(): boolean {
    return this.#shortage.isOn;
  }

  /** Makes all calls stop waiting. */
  giveUp(): void {
    this.#shortage.giveUp();
  }

  open(path: string, mode: OpenMode): Promise<FileHandle> {
    return this.#shortage.overcome(path, () => this.#inner.open(path, mode), this.#limitMs);
  }

  kind(path: string): Promise<FileKind | null> {
    return this.#inner.kind(path);
  }

  list(path: string): Promise<readonly DirectoryEntry[]> {
    return this.#shortage.overcome(path, () => this.#inner.list(path), this.#limitMs);
  }

  makeDirectory(path: string): Promise<void> {
    return this.#inner.makeDirectory(path);
  }

  rename(from: string, to: string): Promise<void> {
    return this.#inner.rename(from, to);
  }

  remove(path: string): Promise<void> {
    return this.#inner.remove(path);
  }

  /**
   * Retries without a time limit, because until the directory is synced, it is unknown whether a changed name would
   * survive a crash.
   */
  syncDirectory(path: string): Promise<void> {
    return this.#shortage.overcome(path, () => this.#inner.syncDirectory(path));
  }

  lock(path: string): Promise<FileLock> {
    return this.#shortage.overcome(path, () => this.#inner.lock(path), this.#limitMs);
  }
}
