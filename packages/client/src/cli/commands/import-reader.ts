import { editDistance } from '../../util/nearest.ts';
import { bytesOf, jsonEncodingOf } from '../input/json-bytes.ts';
import { isJsonObject, JsonReader, type JsonObject } from '../input/json-reader.ts';
import { UsageError } from '../io.ts';
import { quoted } from '../../text/safe-text.ts';

const EXPECTED = 'expected {"key": "a", "value": "1"}';
const DATA_FIELDS = ['key', 'keyBase64', 'keyEncoding', 'value', 'valueBase64', 'encoding', 'lease', 'more'];
/**
 * The fields that `list --json`, `watch --json` and the HTTP API print in addition to the data. The cluster assigns
 * their values itself.
 */
const METADATA = ['revision', 'createRevision', 'modRevision', 'version', 'previous'];
/** Fields with which other programs mark a key as expiring or deleted, or its text as encoded. */
const MEANINGFUL = /ttl|expir|encod|base64|charset|compress|^deleted?$/i;
/** Fields that identify an export from etcd or Consul. These exports use base64 without saying so. */
const FOREIGN = ['mod_revision', 'create_revision', 'flags'];
/** What to do about incomplete or empty input, in a plain import and with `--replace`. */
const ADVICE = {
  part: {
    write: 'To import only this part, add --partial',
    replace: '--replace needs the whole input, because it deletes the keys that the input lacks',
  },
  empty: {
    write: 'To accept that, add --partial',
    replace: 'If the prefix should have no keys, give [] as the input',
  },
};

/** The lease of a key in the cluster that it was exported from. */
export interface ExportedLease {
  readonly id: number;
  /** The time that the lease had left. */
  readonly ttlMs: number;
}

export interface ImportItem {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly lease: ExportedLease | null;
  readonly line: number;
}

/** Reports something that the import leaves out; `topic` is the same for all lines with the same cause. */
export type Warn = (topic: string, message: string) => void;

interface ReadOptions {
  /** Accepts input that is empty or incomplete. */
  readonly partial?: boolean;
  /** Set for `--replace`, which excludes `--partial`, so that no message advises that flag. */
  readonly replaces?: boolean;
}

/**
 * The items of UTF-8 JSON: objects, arrays of objects, or pages of the HTTP API's listing. Throws a
 * {@link UsageError} with the line of the first mistake.
 */
export function* readItems(
  json: Buffer,
  warn: Warn = () => undefined,
  { partial = false, replaces = false }: ReadOptions = {},
): Generator<ImportItem> {
  const reader = new JsonReader(json, { exactNumbers: false });
  const refusePart = (why: string, advice = ADVICE.part): void => {
    if (!partial) throw new UsageError(`${why}. ${replaces ? advice.replace : advice.write}`);
  };
  // A pipeline has the exit code of `import`, so nothing else would report that the command before it has failed.
  if (!reader.hasMore())
    refusePart('the input is empty, so the command that wrote it found no key or failed', ADVICE.empty);
  let last: unknown;
  const checkNextPage = (following?: unknown): void => {
    if (isPage(last) && typeof last['next'] === 'string' && !mayBePage(last['next'], following))
      refusePart(
        `the listing is not complete: its next page is ${quoted(last['next'])}. \`seaworthy export\` prints all pages`,
      );
  };
  while (reader.hasMore())
    for (const value of reader.readElements()) {
      checkNextPage(value);
      last = value;
      if (isFailureMark(value)) refusePart(`line ${reader.line}: the export failed here`);
      else
        for (const each of isPage(value) ? value.items : [value])
          yield itemOf(each, reader.lineOf(each) ?? reader.line, warn);
    }
  checkNextPage();
  if (isJsonObject(last) && last['more'] === true)
    refusePart('the export is not complete: its last line says that more keys follow');
}

/** Whether this is the line with which a failing `export` ends. */
function isFailureMark(value: unknown): boolean {
  return isJsonObject(value) && value['more'] === true && Object.keys(value).length === 1;
}

function isPage(value: unknown): value is JsonObject & { readonly items: readonly unknown[] } {
  if (!isJsonObject(value) || !Array.isArray(value['items'])) return false;
  return Object.keys(value).every((name) => ['items', 'revision', 'next'].includes(name));
}

/**
 * Whether `value` may be the page at `path`, and not the listing of another prefix. A skipped page cannot be noticed,
 * because `path` may begin at a deleted key.
 */
function mayBePage(path: string, value: unknown): boolean {
  if (!isPage(value)) return false;
  const [first] = value.items;
  // Keys in base64 are not compared.
  if (!isJsonObject(first) || typeof first['key'] !== 'string' || first['keyEncoding'] === 'base64')
    return true;
  return first['key'].startsWith(new URLSearchParams(path.slice(path.indexOf('?') + 1)).get('prefix') ?? '');
}

function itemOf(fields: unknown, line: number, warn: Warn): ImportItem {
  if (!isJsonObject(fields)) throw new UsageError(`line ${line} has no key: ${EXPECTED}`);
  const key = bytesIn(fields, 'key', line);
  if (key.length === 0) throw new UsageError(`line ${line}: a key has at least one byte`);
  const lease = leaseIn(fields, line);
  for (const name in fields)
    if (!DATA_FIELDS.includes(name) && !METADATA.includes(name) && (name !== 'ttlMs' || lease === null))
      checkOtherField(name, fields[name], line, warn);
  return { key, value: bytesIn(fields, 'value', line), lease, line };
}

function leaseIn({ lease: id = null, ttlMs = null }: JsonObject, line: number): ExportedLease | null {
  if (id === null || id === 0) return null;
  if (ttlMs === null)
    throw new UsageError(
      `line ${line}: the key has a lease, but no ttlMs says when it expires. Copy it with \`seaworthy export\`, or remove the field "lease" to make it permanent`,
    );
  if (!isPositive(id) || !isPositive(ttlMs))
    throw new UsageError(`line ${line}: lease and ttlMs must be whole numbers above 0`);
  return { id, ttlMs };
}

function isPositive(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}

function bytesIn(fields: JsonObject, name: 'key' | 'value', line: number): Buffer {
  const encodingField = name === 'key' ? 'keyEncoding' : 'encoding';
  const encoding = jsonEncodingOf(fields[encodingField], `line ${line}: ${encodingField}`);
  const [field, other] = [name, `${name}Base64`].filter((each) => (fields[each] ?? null) !== null);
  if (field === undefined) throw new UsageError(`line ${line} has no ${name}: ${EXPECTED}`);
  if (other !== undefined) throw new UsageError(`line ${line} has both ${field} and ${other}`);
  const text = fields[field];
  if (typeof text !== 'string')
    throw new UsageError(`line ${line}: ${field} must be a string; put it in double quotes`);
  return bytesOf(text, field === name ? encoding : 'base64', `line ${line}: ${field}`);
}

function checkOtherField(name: string, value: unknown, line: number, warn: Warn): void {
  const isAction = name === 'type' || name === 'op';
  if (value === null || (isAction && value === 'put')) return;
  const field = `line ${line}: the field ${quoted(name)}`;
  if (FOREIGN.includes(name))
    throw new UsageError(
      `${field} suggests an export of etcd or Consul; remove it, and rename the fields that hold base64 to keyBase64 or valueBase64`,
    );
  const meant = ['encoding', 'keyEncoding'].find((known) => editDistance(name, known) <= 1);
  if (meant !== undefined) throw new UsageError(`${field} is unknown; did you mean "${meant}"?`);
  if (MEANINGFUL.test(name) || name === 'op' || (isAction && value === 'delete'))
    throw new UsageError(
      `${field} would change the meaning of the line, but import only writes keys and values`,
    );
  warn(`field ${name}`, `${field} is ignored`);
}
