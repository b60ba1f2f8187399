import { nodeId, type Configuration, type LogPosition, type NodeId } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import type { FileSystem } from '@seaworthy/storage-fs';
import { inspectStorage, type Inspection } from '@seaworthy/storage-fs/internal';

import { ReplicaError } from '../errors.ts';
import { decodeRecord, isHalfRecovered, type MemberIdentity } from '../membership/member-record.ts';

/** The data directory of a surviving node, as a new cluster would use it. */
export interface Survivor {
  readonly directory: string;
  readonly cluster: string;
  readonly name: string;
  /** The node's Raft member id. */
  readonly member: NodeId;
  /** The cluster's identity: empty if the cluster was adopted from legacy data, null if unknown. */
  readonly identity: string | null;
  /** Null if the members were configured only by flags. */
  readonly members: Configuration | null;
  /** The stored member identity. */
  readonly place: MemberIdentity | null;
  readonly term: number;
  /** The end of the log, or the newest snapshot if that is later. */
  readonly position: LogPosition;
  readonly snapshot: LogPosition | null;
  /** Reasons why data may be missing; empty if the directory is intact. */
  readonly damage: readonly string[];
  /** Whether an earlier recovery of this directory was interrupted. */
  readonly isHalfDone: boolean;
}

/** Inspects a data directory without changing it. Throws `not_recoverable` or a `StorageError`. */
export async function inspectSurvivor(directory: string, fileSystem: FileSystem): Promise<Survivor> {
  return survivorOf(directory, await inspectStorage(directory, fileSystem));
}

/** Throws `not_recoverable`. */
export function survivorOf(directory: string, inspection: Inspection): Survivor {
  const { identity, watermark, log, problems } = inspection;
  const newer = problems.find(({ code }) => code === 'unknown_format');
  if (newer !== undefined) throw new ReplicaError('not_recoverable', newer.message);
  // A corrupt note is not damage: recovery writes a new one anyway.
  const damage = problems.filter(({ code }) => code !== 'corrupt_note').map(({ message }) => message);
  if (identity === null)
    throw new ReplicaError(
      'not_recoverable',
      `${directory} is not the data directory of a node: ${damage[0]}`,
    );
  const { position, snapshot } = positionsIn(inspection);
  if (position === null && damage.length === 0)
    throw new ReplicaError(
      'not_recoverable',
      `${directory} contains nothing to recover: ${identity.nodeId} never had any data. Leave it out`,
    );
  if (position === null || watermark === null)
    throw new ReplicaError(
      'not_recoverable',
      `${directory} cannot be used, leave it out: ${damage.join('; ')}`,
    );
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

/** A node resumes from its snapshot if the log does not contain the snapshot's position. */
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

/** The member identity in the note. Throws `not_recoverable` if that has an unknown format. */
export function identityIn({ path, note }: Inspection): MemberIdentity | null {
  if (note === null) return null;
  try {
    return decodeRecord(Buffer.from(note.text)).place;
  } catch {
    throw new ReplicaError(
      'not_recoverable',
      `${path}/note has an unknown format; use the version that wrote it`,
    );
  }
}

function foundersIn(place: MemberIdentity | null): Configuration | null {
  const founders = Object.keys(place?.founders ?? {});
  return founders.length === 0 ? null : configuration(founders.map(nodeId));
}
