/*
 * An archive lets a store be restored to any second or revision. It holds backups, called bases, and the committed log
 * entries after them. The state machine is deterministic, so a base and the entries up to some point give the state at
 * that point.
 *
 *   line-1/bases/SEGMENT-INDEX-REVISION-SECOND   an ordinary backup
 *   line-1/log/NUMBER                            a segment: the entries of about one second, with their times
 *
 * A line is the history of one cluster. A restored or new cluster starts the next line. Segments are numbered without
 * holes, and each is written only if its name is free. That is all the coordination between archivers: of two that
 * write the same segment, one wins, and the other goes on from the winner's. It also means that a hole is a lost
 * object, whereas entries that the cluster had compacted are recorded as a gap. Nothing is ever overwritten.
 *
 * `segment.ts` has the format, and `line.ts` the names. `outline.ts` finds out what a line can restore, `expire.ts`
 * deletes what is too old, and `admin/backup/archiver.ts` writes. Replaying needs the state machine, so the server
 * does it, in its `commands/archive`.
 */
import { stat } from 'node:fs/promises';

import { BackupError } from '../backup-error.ts';
import type { BackupKey } from '../backup-types.ts';
import { isInS3, openStore, splitLocation, withStore } from '../objects/locations.ts';
import type { ObjectStore } from '../objects/object-store.ts';
import { Line } from './line.ts';
import { SegmentCodec } from './segment.ts';

const LINE_NAME = /^line-([1-9]\d{0,8})\/?$/;

/** @internal */
export class Archive {
  readonly store: ObjectStore;
  readonly key: BackupKey | null;
  readonly codec: SegmentCodec;
  /** The one line that the user has named, if any. */
  readonly chosenLine: number | null;

  constructor(store: ObjectStore, key: BackupKey | null, chosenLine: number | null = null) {
    this.store = store;
    this.key = key;
    this.codec = new SegmentCodec(key);
    this.chosenLine = chosenLine;
  }

  /** Opens the archive, or the line of an archive, at `location`. The caller must close it. */
  static async open(location: string, key: BackupKey | null): Promise<Archive> {
    const [folder, name] = splitLocation(location.replace(/(?<=[^/])\/$/, ''));
    const line = LINE_NAME.exec(name)?.[1];
    if (line === undefined) return new Archive(await openStore(location), key);
    return new Archive(await openStore(folder), key, Number(line));
  }

  get location(): string {
    return this.store.locate('').replace(/(?<=[^/])[/\\]$/, '');
  }

  line(number: number): Line {
    return new Line(this.store, this.codec, this.key, number);
  }

  /** Whether the user has named this line, or the whole archive. */
  isChosen({ number }: Line): boolean {
    return this.chosenLine === null || number === this.chosenLine;
  }

  /** All lines, the oldest first. */
  async lines(): Promise<Line[]> {
    const numbers: number[] = [];
    for await (const name of this.store.list('')) {
      const number = LINE_NAME.exec(name)?.[1];
      if (number !== undefined) numbers.push(Number(number));
    }
    return numbers.sort((one, other) => one - other).map((number) => this.line(number));
  }

  close(): void {
    this.store.close();
  }
}

/** @internal Whether `location` names an archive or one of its lines, as opposed to a single backup or nothing. */
export async function isArchive(location: string): Promise<boolean> {
  if (!isInS3(location) && (await stat(location).catch(() => null))?.isDirectory() !== true) return false;
  const archive = await Archive.open(location, null);
  const lines = await archive.lines().finally(() => archive.close());
  if (lines.length === 0) return false;
  const [folder, name] = splitLocation(location);
  // Unlike a file and a directory, an object and a prefix can have the same name.
  if (isInS3(location) && name !== '' && (await withStore(folder, (store) => store.has(name))))
    throw new BackupError(
      `${location} is both an object and an archive; add a slash to name the archive, or copy the object to another name`,
    );
  return true;
}
