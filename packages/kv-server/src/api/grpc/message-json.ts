import { owned } from '@seaworthy/core/internal';

import {
  isDefault,
  MAX_MESSAGE_DEPTH,
  type Draft,
  type Field,
  type Fields,
  type Message,
  type MessageType,
  type NamedField,
} from './message-type.ts';
import { GrpcError } from './status.ts';
import type { Int } from './proto-writer.ts';

const WHOLE = /^-?\d{1,20}$/;
/** Matches a number such as "1e3" or "5.0" that has few enough digits to be exact. */
const SCIENTIFIC = /^-?\d{1,8}(?:\.\d{1,7})?(?:[eE][-+]?\d{1,2})?$/;

/**
 * Decodes a message according to protobuf's JSON mapping, in which bytes are base64 and 64-bit integers may be strings.
 * Throws {@link GrpcError}.
 */
export function fromJson<All extends Fields>(type: MessageType<All>, value: unknown): Message<All> {
  return readMessage(type, value, 'the body', 0) as Message<All>;
}

function readMessage(type: MessageType, value: unknown, where: string, depth: number): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw invalid(`expected ${where} to be an object`);
  if (depth > MAX_MESSAGE_DEPTH) throw invalid('messages are nested too deep');
  const given = value as Readonly<Record<string, unknown>>;
  const read = type.decode(Buffer.alloc(0)) as Record<string, unknown>;
  for (const [name, field] of Object.entries(type.fields)) {
    const text = Object.hasOwn(given, name) ? name : camel(name);
    const found = Object.hasOwn(given, text) ? given[text] : undefined;
    if (found === undefined || found === null || isUnknownName(field, found)) continue;
    if (!field.isList) read[name] = readValue(field, found, name, depth);
    else if (Array.isArray(found))
      read[name] = found
        .filter((each) => !isUnknownName(field, each))
        .map((each) => readValue(field, each, name, depth));
    else throw invalid(`expected ${name} to be a list`);
  }
  return read;
}

/** As in etcd, an enum value with an unknown name is ignored, just like an unknown field. */
function isUnknownName({ kind, names }: Field, value: unknown): boolean {
  return (
    kind === 'enum' && typeof value === 'string' && names?.includes(value) !== true && !WHOLE.test(value)
  );
}

function readValue(field: Field, value: unknown, name: string, depth: number): unknown {
  switch (field.kind) {
    case 'bytes':
      return readBytes(value, name);
    case 'string':
      if (typeof value === 'string') return value;
      throw invalid(`expected ${name} to be a string`);
    case 'bool':
      if (typeof value === 'boolean') return value;
      throw invalid(`expected ${name} to be true or false`);
    case 'int64':
    case 'uint64':
    case 'uint32':
      return readInt(value, name);
    case 'enum': {
      const known = typeof value === 'string' ? (field.names?.indexOf(value) ?? -1) : -1;
      return known >= 0 ? known : Number(readInt(value, name));
    }
    case 'message':
      return readMessage(field.type?.() as MessageType, value, name, depth + 1);
  }
}

function readBytes(value: unknown, name: string): Uint8Array {
  const isBase64 =
    typeof value === 'string' &&
    (value.endsWith('=') ? value.length % 4 === 0 : value.length % 4 !== 1) &&
    /^[A-Za-z0-9+/_-]*={0,2}$/.test(value);
  if (!isBase64) throw invalid(`expected ${name} to be base64`);
  // Copy the bytes out of the shared buffer pool, because a stream or a lock keeps its request for as long as it lasts.
  return owned(Buffer.from(value, 'base64'));
}

function readInt(value: unknown, name: string): Int {
  if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
  if (typeof value === 'string' && SCIENTIFIC.test(value) && Number.isSafeInteger(Number(value)))
    return Number(value);
  if (typeof value !== 'string' || !WHOLE.test(value)) throw invalid(`expected ${name} to be a whole number`);
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : BigInt(value);
}

/** A cache of field names in camel case, because a request may have thousands of messages. */
const camelNames = new Map<string, string>();

function camel(name: string): string {
  let known = camelNames.get(name);
  if (known === undefined) {
    known = name.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());
    camelNames.set(name, known);
  }
  return known;
}

function invalid(message: string): GrpcError {
  return new GrpcError('invalidArgument', message);
}

/** The JSON text of a message, without the fields that have their default value. */
export function toJson<All extends Fields>(type: MessageType<All>, draft: Draft<All>): string {
  let text = '';
  for (const field of type.named) {
    const value = draft[field.name] as unknown;
    if (value === undefined) continue;
    if (field.isList ? (value as unknown[]).length === 0 : !field.isOptional && isDefault(value)) continue;
    const json = field.isList
      ? `[${(value as unknown[]).map((item) => writeValue(field, item)).join(',')}]`
      : writeValue(field, value);
    text += `${text === '' ? '' : ','}"${field.name}":${json}`;
  }
  return `{${text}}`;
}

function writeValue(field: NamedField, value: unknown): string {
  switch (field.kind) {
    case 'bytes': {
      const { buffer, byteOffset, length } = value as Uint8Array;
      return `"${Buffer.from(buffer, byteOffset, length).toString('base64')}"`;
    }
    case 'int64':
    case 'uint64':
      return `"${value as Int}"`;
    case 'enum':
      return JSON.stringify(field.names?.[value as number] ?? value);
    case 'message':
      return toJson(field.type?.() as MessageType, value as Draft<Fields>);
    case 'string':
    case 'uint32':
    case 'bool':
      return JSON.stringify(value);
  }
}
