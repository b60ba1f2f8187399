/*
 * The header line of a backup, and the key that it describes. This is the one place that knows their older forms:
 * - Release 0.1.0 wrote no checksum, and decoded every key file as UTF-8, even a binary one.
 * - Up to 0.6.0, a program could pass a binary key that it had decoded as UTF-8 itself, and there was no `identity`.
 *
 * Decoding gives many binary keys the same text. Such a backup must still open with its key file, so a binary key is
 * decoded in the same way unless the header has the field `binaryKey`.
 */
import { createHash, scryptSync } from 'node:crypto';

import { secretIn } from '../text/secret.ts';
import { isGarbled } from '../util/byte-strings.ts';
import { BackupError } from './backup-error.ts';
import type { BackupHeader, BackupKey } from './backup-types.ts';

/** A header as it was read. */
export interface ReadHeader {
  readonly header: BackupHeader;
  /** Whether a binary key counts byte for byte. */
  readonly hasBinaryKey: boolean;
}

const KEY_COST = { N: 32_768, r: 8, p: 1, maxmem: 128 * 1_048_576 } as const;
const MIN_KEY_LENGTH = 16;
/** Matches the header's last field, which is the SHA-256 of the preceding part of the line. */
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

export function headerLine(header: BackupHeader): Buffer {
  const fields = JSON.stringify(header.salt === null ? header : { ...header, binaryKey: true }).slice(0, -1);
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

/** Throws {@link BackupError} if a new backup must not be encrypted with this key. */
export function checkKey(key: BackupKey): void {
  if (typeof key === 'string' && isGarbled(key))
    throw new BackupError(
      'the key has U+FFFD or a lone surrogate, so it has lost bytes; pass the bytes of a key file without decoding them',
    );
  if (secretIn(Buffer.from(key)).length < MIN_KEY_LENGTH)
    throw new BackupError(`expected a key of at least ${MIN_KEY_LENGTH} characters or bytes`);
}

/** Whether the backup used only a part of this key, so that other keys may open it too. */
export function isWeakKey(key: BackupKey | null, { hasBinaryKey }: ReadHeader): boolean {
  return !hasBinaryKey && key !== null && typeof secretIn(Buffer.from(key)) !== 'string';
}

/** Derives the AES-256 key. */
export function cipherKeyOf(key: BackupKey, salt: string, read: ReadHeader): Buffer {
  const bytes = Buffer.from(key);
  return deriveKey(isWeakKey(key, read) ? bytes.toString() : bytes, Buffer.from(salt, 'base64'));
}

/** Derives an AES-256 key from a user's secret. */
export function deriveKey(key: BackupKey, salt: Uint8Array): Buffer {
  return scryptSync(secretIn(Buffer.from(key)), salt, 32, KEY_COST);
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
