import { configuration, nodeId, type Configuration, type LogPosition, type NodeId } from '@seaworthy/core';
import { inspectStorage, type FileSystem, type Inspection } from '@seaworthy/storage-fs';

import { decodeRecord, isHalfRecovered, type MemberIdentity } from '../../members/member-record.ts';
import { EXIT } from '../exit-codes.ts';
import { RecoveryError } from './recovery-error.ts';

/** What is left of a node: its data directory, as a new cluster would go on with it. */
export interface Survivor {
  readonly directory: string;
  readonly cluster: string;
  readonly name: string;
  /** The name by which Raft knows it. */
  readonly member: NodeId;
  /** Of its cluster: empty for one that release 0.1.0 began, null where the directory does not tell. */
  readonly identity: string | null;
  /** Null where flags alone told who the members are. */
  readonly members: Configuration | null;
  /** What else the directory knows of its place in the cluster. */
  readonly place: MemberIdentity | null;
  readonly term: number;
  /** Where its log ends, or its newest snapshot where that reaches further. */
  readonly position: LogPosition;
  readonly snapshot: LogPosition | null;
  /** Why it may lack what it once had; empty where it does not. */
  readonly damage: readonly string[];
  /** An earlier recovery of this directory was cut short. */
  readonly isHalfDone: boolean;
}

/** Looks at a data directory and changes nothing. Fails with a {@link RecoveryError} or a `StorageError`. */
export async function inspectSurvivor(directory: string, fileSystem: FileSystem): Promise<Survivor> {
  const inspection = await inspectStorage(directory, fileSystem);
  const { identity, watermark, log, problems } = inspection;
  const newer = problems.find(({ code }) => code === 'unknown_format');
  if (newer !== undefined) throw new RecoveryError(EXIT.data, newer.message);
  // A new note is written in any case.
  const damage = problems.filter(({ code }) => code !== 'corrupt_note').map(({ message }) => message);
  if (identity === null)
    throw new RecoveryError(EXIT.data, `${directory} is not the data directory of a node: ${damage[0]}`);
  const { position, snapshot } = positionsIn(inspection);
  if (position === null && damage.length === 0)
    throw new RecoveryError(
      EXIT.data,
      `${directory} contains nothing to recover: ${identity.nodeId} never had any data. Leave it out`,
    );
  if (position === null || watermark === null)
    throw new RecoveryError(EXIT.data, `${directory} cannot be used, leave it out: ${damage.join('; ')}`);
  if (log?.lost) damage.push('lost entries to damage earlier and has not recovered them yet');
  const place = identityIn(inspection);
  const isHalfDone = place !== null && isHalfRecovered(place, position.index, inspection.configuration);
  const hasKnownIdentity = !isHalfDone && !problems.some(({ code }) => code === 'corrupt_note');
  return {
    directory,
    cluster: identity.clusterId,
    name: identity.nodeId,
    member: (isHalfDone ? place.replaces : place?.id) ?? nodeId(identity.nodeId),
    identity: hasKnownIdentity ? (place?.identity ?? '') : null,
    members: inspection.configuration ?? foundersIn(place),
    place,
    term: Math.max((log ?? watermark).hardState.term, position.term),
    position,
    snapshot,
    damage,
    isHalfDone,
  };
}

/** A node goes on from its snapshot where the log does not hold that position (any more). */
function positionsIn({ log, remains, snapshots }: Inspection): {
  readonly position: LogPosition | null;
  readonly snapshot: LogPosition | null;
} {
  const newest = snapshots.at(-1);
  const snapshot = newest === undefined ? null : ({ index: newest.index, term: newest.term } as LogPosition);
  const isWhole = log !== null && log.base.index <= (snapshot?.index ?? 0);
  const last = isWhole ? log.last : remains;
  if (last === null || last.index === 0) return { position: snapshot, snapshot };
  const holdsSnapshot = snapshot === null || (last.index >= snapshot.index && last.term >= snapshot.term);
  return { position: holdsSnapshot ? last : snapshot, snapshot };
}

function identityIn({ path, note }: Inspection): MemberIdentity | null {
  if (note === null) return null;
  try {
    return decodeRecord(Buffer.from(note.text)).place;
  } catch {
    throw new RecoveryError(EXIT.data, `${path}/note has an unknown format; use the version that wrote it`);
  }
}

function foundersIn(place: MemberIdentity | null): Configuration | null {
  const founders = Object.keys(place?.founders ?? {});
  return founders.length === 0 ? null : configuration(founders.map(nodeId));
}
