import { createHash } from 'node:crypto';

import { BackupError } from './backup-error.ts';
import type { BackupHeader } from './backup-types.ts';

/** A header as it was read. */
export interface ReadHeader {
  readonly header: BackupHeader;
  /**
   * Whether the key was used as raw bytes. False if the key was text, or if a binary key was decoded as UTF-8. Release
   * 0.1.0 decoded binary keys in that way, and other programs may do so too.
   */
  readonly hasBinaryKey: boolean;
}

/**
 * Matches the header's checksum, which is the SHA-256 of the preceding part of the line. The checksum is stored as the
 * last field of the JSON, so that release 0.1.0 can still read the line.
 */
const CHECKSUM = /,"checksum":"([0-9a-f]{64})"\}\n$/;
const FIELDS: ReadonlySet<string> = new Set<keyof BackupHeader>([
  'cluster',
  'createdAt',
  'revision',
  'keys',
  'release',
  'possiblyStale',
  'source',
  'salt',
]);

export function headerLine(header: BackupHeader, hasBinaryKey = false): Buffer {
  const fields = JSON.stringify(hasBinaryKey ? { ...header, binaryKey: true } : header).slice(0, -1);
  return Buffer.from(`${fields},"checksum":"${checksumOf(Buffer.from(fields))}"}\n`);
}

/** Throws {@link BackupError} if the line is damaged. */
export function headerIn(line: Buffer): ReadHeader {
  const found = CHECKSUM.exec(line.toString('latin1'));
  const fields = fieldsIn(line);
  // If no checksum was found, an unknown field must be the remains of a damaged checksum field.
  const isIntact =
    found === null
      ? Object.keys(fields).every((name) => FIELDS.has(name))
      : found[1] === checksumOf(line.subarray(0, found.index));
  const { checksum: _checksum, binaryKey, ...header } = fields;
  if (!isIntact || !isHeader(header)) throw new BackupError('the header of the backup is damaged');
  return { header, hasBinaryKey: binaryKey === true };
}

function checksumOf(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex');
}

/** Parses a line of JSON into its fields. Returns no fields if the line is not JSON. */
export function fieldsIn(json: Buffer): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(json.toString('utf8')) as object) };
  } catch {
    return {};
  }
}

function isHeader(fields: object): fields is BackupHeader {
  const { cluster, createdAt, revision, keys, salt } = fields as Record<string, unknown>;
  return (
    typeof cluster === 'string' &&
    typeof createdAt === 'number' &&
    !Number.isNaN(new Date(createdAt).getTime()) &&
    Number.isSafeInteger(revision) &&
    Number.isSafeInteger(keys) &&
    (salt === null || typeof salt === 'string')
  );
}
