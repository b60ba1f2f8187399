import { resolve } from 'node:path';

import type { Configuration, LogPosition } from '@seaworthy/core';
import { decodeConfiguration } from '@seaworthy/core/internal';

import { attempt, StorageError } from '../errors.ts';
import type { FileSystem } from '../file-system/file-system.ts';
import { NodeFileSystem } from '../file-system/node-file-system.ts';
import { withFile } from '../file-system/whole-files.ts';
import { readIdentity, type StorageIdentity } from '../identity.ts';
import { readNote } from '../note.ts';
import { isSnapshotName } from '../snapshot/snapshot-format.ts';
import { SnapshotReader } from '../snapshot/snapshot-reader.ts';
import { examineLog, listLogFiles, salvageLog, type LogExamination } from '../wal/examine.ts';
import type { Replay } from '../wal/replay.ts';
import { danglingLog } from '../wal/resume.ts';
import { SegmentScan } from '../wal/scan.ts';
import { decodeSegmentHeader, HEADER_BYTES, sealOf } from '../wal/segment-header.ts';
import { readSegment } from '../wal/segment-reader.ts';
import { readWatermark, type Watermark } from '../wal/watermark.ts';
import { printable } from './printable.ts';
import type { Inspection, Problem, SegmentInspection, SnapshotInspection } from './inspection.ts';

/**
 * Reads and verifies a data directory. It changes nothing and does not take the lock, so data that a running node is
 * writing may look torn. Fails with `not_a_directory` if there is no directory. All other problems are reported in the
 * result.
 */
export async function inspectStorage(
  directory: string,
  fileSystem: FileSystem = new NodeFileSystem(),
): Promise<Inspection> {
  const path = resolve(directory);
  if ((await attempt('look for', path, () => fileSystem.kind(path))) !== 'directory')
    throw new StorageError('not_a_directory', `expected a directory: ${path}`, { path });
  return await new Inspector(fileSystem, path).inspect();
}

class Inspector {
  readonly #fileSystem: FileSystem;
  readonly #path: string;
  readonly #problems: Problem[] = [];
  readonly #otherFiles: string[] = [];

  constructor(fileSystem: FileSystem, path: string) {
    this.#fileSystem = fileSystem;
    this.#path = path;
  }

  async inspect(): Promise<Inspection> {
    const path = this.#path;
    const identity = await this.#look(() => readIdentity(this.#fileSystem, `${path}/identity`));
    if (identity === null && this.#problems.length === 0)
      this.#note(
        new StorageError('corrupt_identity', `${path} has no identity file, so it is not a data directory`, {
          path,
        }),
      );
    const watermark = identity === null ? null : await this.#watermark(identity);
    const segments = await this.#segments();
    const examination = identity === null ? null : await this.#examination(identity, watermark);
    const snapshots = await this.#snapshots();
    const note = await this.#look(() => readNote(this.#fileSystem, `${path}/note`));
    const isWhole = examination !== null && this.#checkSnapshot(examination, snapshots);
    const log = examination === null ? null : summaryOf(examination);
    const salvaged = isWhole || watermark === null ? null : await this.#salvage(identity, snapshots);
    const [otherFiles, problems] = [this.#otherFiles, this.#problems];
    return {
      path,
      identity,
      watermark,
      segments,
      log,
      remains: salvaged?.last ?? null,
      snapshots,
      configuration: newestConfiguration(examination?.replay ?? salvaged, snapshots),
      note: note === null ? null : { bytes: note.byteLength, text: printable(note) },
      otherFiles,
      problems,
    };
  }

  /** Returns the result of `look`. If `look` fails, records the problem and returns null. */
  async #look<Value>(look: () => Promise<Value>): Promise<Value | null> {
    try {
      return await look();
    } catch (error) {
      if (!(error instanceof StorageError)) throw error;
      this.#note(error);
      return null;
    }
  }

  #note({ code, path, message }: StorageError): void {
    if (!this.#problems.some((known) => known.message === message))
      this.#problems.push({ code, path, message });
  }

  async #watermark(identity: StorageIdentity): Promise<Watermark | null> {
    const found = await this.#look(() => readWatermark(this.#fileSystem, `${this.#path}/wal`, identity));
    return found?.watermark ?? null;
  }

  async #segments(): Promise<readonly SegmentInspection[]> {
    const files = await this.#look(() => listLogFiles(this.#fileSystem, `${this.#path}/wal`));
    this.#otherFiles.push(
      ...(files === null ? [] : [...files.temporary, ...files.damaged, ...files.unexpected]),
    );
    const segments: SegmentInspection[] = [];
    for (const { path } of files?.sequences ?? []) {
      const segment = await this.#look(() => this.#segment(path));
      if (segment !== null) segments.push(segment);
    }
    return segments;
  }

  async #segment(path: string): Promise<SegmentInspection> {
    return await readSegment(this.#fileSystem, path, async (reader) => {
      const header = decodeSegmentHeader(await reader.read(0, HEADER_BYTES), path);
      let records = 0;
      let entries: SegmentInspection['entries'] = null;
      const scan = new SegmentScan(reader, sealOf(header), { chain: header.chain });
      await scan.run((record) => {
        records++;
        if (record.type !== 'entry') return;
        const last: LogPosition = { index: record.index, term: record.term };
        entries = { first: entries?.first ?? last, last };
      });
      const { sequence, resumes } = header;
      return { path, sequence, bytes: reader.size, used: scan.end, records, entries, resumes };
    });
  }

  async #examination(identity: StorageIdentity, watermark: Watermark | null): Promise<LogExamination | null> {
    const directory = `${this.#path}/wal`;
    return await this.#look(async () => {
      const files = await listLogFiles(this.#fileSystem, directory);
      return await examineLog(this.#fileSystem, directory, files, { identity, watermark });
    });
  }

  /** Checks that a snapshot covers the entries that the log no longer holds. */
  #checkSnapshot({ replay }: LogExamination, snapshots: readonly SnapshotInspection[]): boolean {
    const { index } = replay.base;
    const newest = snapshots.at(-1)?.index ?? 0;
    if (index > newest) this.#note(danglingLog(`${this.#path}/wal`, index, newest));
    return index <= newest;
  }

  /** Returns the intact part of a damaged log, which a start with `repair` would keep. */
  async #salvage(
    identity: StorageIdentity | null,
    snapshots: readonly SnapshotInspection[],
  ): Promise<Replay | null> {
    if (identity === null) return null;
    const salvage = await this.#look(async () => {
      const files = await listLogFiles(this.#fileSystem, `${this.#path}/wal`);
      return await salvageLog(this.#fileSystem, files, identity);
    });
    const stands = salvage !== null && salvage.replay.base.index <= (snapshots.at(-1)?.index ?? 0);
    return stands ? salvage.replay : null;
  }

  async #snapshots(): Promise<readonly SnapshotInspection[]> {
    const directory = `${this.#path}/snapshots`;
    const names = await this.#look(() => attempt('list', directory, () => this.#fileSystem.list(directory)));
    const snapshots: SnapshotInspection[] = [];
    for (const { name } of names ?? []) {
      const path = `${directory}/${name}`;
      const snapshot = isSnapshotName(name) ? await this.#look(() => this.#snapshot(path)) : null;
      if (snapshot !== null) snapshots.push(snapshot);
      else if (!isSnapshotName(name)) this.#otherFiles.push(path);
    }
    return snapshots;
  }

  async #snapshot(path: string): Promise<SnapshotInspection> {
    const file = await attempt('open', path, () => this.#fileSystem.open(path, 'read'));
    return await withFile(file, path, async () => {
      const reader = new SnapshotReader(file, path);
      const { index, term, id, configuration } = (await reader.header()).meta;
      let chunks = 0;
      let bytes = 0;
      for await (const chunk of reader.chunks()) {
        chunks++;
        bytes += chunk.byteLength;
      }
      return { path, index, term, id, voters: configuration.voters, configuration, chunks, bytes };
    });
  }
}

function newestConfiguration(
  log: Replay | null,
  snapshots: readonly SnapshotInspection[],
): Configuration | null {
  const snapshot = snapshots.at(-1);
  const entry = log?.configuration ?? null;
  if (entry === null || entry.index <= (snapshot?.index ?? 0)) return snapshot?.configuration ?? null;
  const decoded = decodeConfiguration(entry.data);
  return typeof decoded === 'string' ? null : decoded;
}

function summaryOf({ replay, live }: LogExamination): NonNullable<Inspection['log']> {
  const { hardState, base, last, lost } = replay;
  const tornBytes = live.dirtyEnd - live.scan.end;
  return { hardState, base, last, entries: last.index - base.index, tornBytes, lost };
}
