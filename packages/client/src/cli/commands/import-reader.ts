import { editDistance } from '../../util/nearest.ts';
import { bytesOf, jsonEncodingOf } from '../input/json-bytes.ts';
import { isJsonObject, JsonReader, type JsonObject } from '../input/json-reader.ts';
import { UsageError } from '../io.ts';
import { quoted } from '../output/safe-text.ts';

const EXPECTED = 'expected {"key": "a", "value": "1"}';
const DATA_FIELDS = ['key', 'keyBase64', 'keyEncoding', 'value', 'valueBase64', 'encoding'];
/**
 * The fields that `list --json`, `watch --json` and the HTTP API print in addition to the data. The cluster assigns
 * their values itself.
 */
const METADATA = ['revision', 'createRevision', 'modRevision', 'version', 'previous'];
/** Fields with which other programs mark a key as expiring or deleted, or its text as encoded. */
const MEANINGFUL = /ttl|expir|encod|base64|charset|compress|^deleted?$/i;
/** Fields that identify an export from etcd or Consul. These exports use base64 without saying so. */
const FOREIGN = ['mod_revision', 'create_revision', 'flags'];

export interface ImportItem {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly line: number;
}

/** Reports something that the import leaves out; `topic` is the same for all lines with the same cause. */
export type Warn = (topic: string, message: string) => void;

/**
 * The items of UTF-8 JSON: objects, arrays of objects, or pages of the HTTP API's listing. Throws a
 * {@link UsageError} with the line of the first mistake.
 */
export function* readItems(json: Buffer, warn: Warn = () => undefined): Generator<ImportItem> {
  const reader = new JsonReader(json, { exactNumbers: false });
  let lastPage: JsonObject | undefined;
  while (reader.hasMore())
    for (const value of reader.readElements()) {
      if (isPage(value)) lastPage = value;
      for (const each of isPage(value) ? value.items : [value])
        yield itemOf(each, reader.lineOf(each) ?? reader.line, warn);
    }
  if (typeof lastPage?.['next'] === 'string')
    warn('next', `the listing is not complete; its next page is ${quoted(lastPage['next'])}`);
}

function isPage(value: unknown): value is JsonObject & { readonly items: readonly unknown[] } {
  if (!isJsonObject(value) || !Array.isArray(value['items'])) return false;
  return Object.keys(value).every((name) => ['items', 'revision', 'next'].includes(name));
}

function itemOf(fields: unknown, line: number, warn: Warn): ImportItem {
  if (!isJsonObject(fields)) throw new UsageError(`line ${line} has no key: ${EXPECTED}`);
  const key = bytesIn(fields, 'key', line);
  if (key.length === 0) throw new UsageError(`line ${line}: a key has at least one byte`);
  for (const name in fields)
    if (!DATA_FIELDS.includes(name) && !METADATA.includes(name))
      checkOtherField(name, fields[name], line, warn);
  return { key, value: bytesIn(fields, 'value', line), line };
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
  if (value === null || (isAction && value === 'put') || (name === 'lease' && value === 0)) return;
  if (name === 'lease') {
    warn(name, `line ${line}: leases are not imported, so the key will not expire`);
    return;
  }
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
