import { keptBytes, owned } from '@seaworthy/core/internal';

import type { List } from './lazy-list.ts';
import { malformed, ProtoReader } from './proto-reader.ts';
import { ProtoWriter, varintLength, type Int } from './proto-writer.ts';
import { GrpcError } from './status.ts';

type Kind = 'bytes' | 'string' | 'int64' | 'uint64' | 'uint32' | 'bool' | 'enum' | 'message';

/** One field of a protobuf message. `Read` is its decoded type, `Write` the type that the encoder accepts. */
export interface Field<Read = unknown, Write = Read> {
  readonly number: number;
  readonly kind: Kind;
  readonly isList: boolean;
  /** Whether the field has explicit presence, so that its default value is encoded too. */
  readonly isOptional: boolean;
  /** The type of a message field. It is a function because types may be mutually recursive. */
  readonly type?: () => MessageType;
  /** The names of an enum's values. */
  readonly names?: readonly string[];
  /** Phantom fields: `read` and `write` only carry types, and are never set. */
  readonly read?: Read;
  readonly write?: Write;
}

export type Fields = Readonly<Record<string, Field>>;
/** A decoded message, which has all of its fields. */
export type Message<All extends Fields> = {
  readonly [Name in keyof All]: All[Name] extends Field<infer Read, unknown> ? Read : never;
};
/** A message to encode; omitted fields have their defaults. */
export type Draft<All extends Fields> = {
  readonly [Name in keyof All]?: All[Name] extends Field<unknown, infer Write> ? Write | undefined : never;
};

const scalar =
  <Read>(kind: Kind) =>
  (number: number): Field<Read> => ({ number, kind, isList: false, isOptional: false });

export const bytes = scalar<Uint8Array>('bytes');
export const string = scalar<string>('string');
export const int64 = scalar<Int>('int64');
export const uint64 = scalar<Int>('uint64');
export const uint32 = scalar<number>('uint32');
export const bool = scalar<boolean>('bool');

/** An enum field whose values are the indexes of `names`. */
export function oneOf(number: number, names: readonly string[]): Field<number> {
  return { number, kind: 'enum', isList: false, isOptional: false, names };
}

export function list<Read, Write>(
  field: Field<Read, Write>,
): Field<readonly Exclude<Read, undefined>[], readonly Exclude<Write, undefined>[]> {
  const { number, kind, type, names } = field;
  return {
    number,
    kind,
    isList: true,
    isOptional: false,
    ...(type === undefined ? {} : { type }),
    ...(names === undefined ? {} : { names }),
  };
}

/** A list that may be given as a `LazyList`, which only `long-message.ts` encodes. */
export function longList<Read, Write>(
  field: Field<Read, Write>,
): Field<readonly Exclude<Read, undefined>[], List<Exclude<Write, undefined>>> {
  return list(field);
}

/** A field whose absence is distinct from its default value. */
export function optional<Read, Write>(field: Field<Read, Write>): Field<Read | undefined, Write | undefined> {
  return { ...field, isOptional: true };
}

export function message<All extends Fields>(
  number: number,
  type: MessageType<All>,
): Field<Message<All> | undefined, Draft<All> | undefined> {
  return { number, kind: 'message', isList: false, isOptional: true, type: () => type };
}

/** {@link message} for mutually recursive types. */
export function later<Read, Write>(
  number: number,
  type: () => MessageType,
): Field<Read | undefined, Write | undefined> {
  return { number, kind: 'message', isList: false, isOptional: true, type };
}

const NOTHING = new Uint8Array(0);
const DEFAULTS: Readonly<Record<Kind, unknown>> = {
  bytes: NOTHING,
  string: '',
  int64: 0,
  uint64: 0,
  uint32: 0,
  bool: false,
  enum: 0,
  message: undefined,
};
/** The maximum nesting of messages: two for each level of the deepest transaction, plus its operations. */
export const MAX_MESSAGE_DEPTH = 260;
/**
 * The maximum number of fields and list items in one request, including nested and unknown fields. That allows eight
 * for each operation of the largest transaction. The limit on bytes alone would bound neither time nor memory, because
 * two bytes can decode to an object of a hundred bytes. This limit grows with `--max-transaction-keys`.
 */
export const MAX_REQUEST_FIELDS = 65_536;
const writer = new ProtoWriter();

/**
 * The number of fields that the decoder may still read, the total that is allowed, and the prefix of the error for
 * exceeding that total.
 */
interface FieldBudget {
  left: number;
  readonly most: number;
  readonly prefix: string;
}

/**
 * A field as the codec uses it. All such objects have the same properties, so that V8 can read them without a lookup.
 */
export interface NamedField extends Pick<Field, 'number' | 'kind' | 'isList' | 'isOptional'> {
  readonly name: string;
  readonly type: Field['type'];
  readonly names: Field['names'];
}

function nameField(name: string, { number, kind, isList, isOptional, type, names }: Field): NamedField {
  return { name, number, kind, isList, isOptional, type, names };
}

/** A protobuf message type with its codec. Fields have their JSON names. */
export class MessageType<All extends Fields = Fields> {
  readonly fields: All;
  readonly named: readonly NamedField[];
  readonly #byNumber = new Map<number, NamedField>();
  /** The fields from last to first, which is the order in which messages are written. */
  readonly #backwards: readonly NamedField[];
  readonly #defaults: Readonly<Record<string, unknown>>;
  readonly #tooManyFields: string;

  /**
   * `tooManyFields` is the prefix of the error for a request that exceeds {@link MAX_REQUEST_FIELDS}. Set it where
   * clients expect a specific text.
   */
  constructor(fields: All, tooManyFields = '') {
    this.fields = fields;
    this.#tooManyFields = tooManyFields;
    this.named = Object.entries(fields).map(([name, field]) => nameField(name, field));
    for (const field of this.named) this.#byNumber.set(field.number, field);
    this.#backwards = this.named.toSorted((a, b) => b.number - a.number);
    this.#defaults = Object.fromEntries(
      Object.entries(fields).map(([name, field]) => [name, defaultOf(field)]),
    );
  }

  /**
   * Decodes a message, whose byte fields are views of `encoded`. Throws a `GrpcError` if the message is malformed, or
   * as soon as it exceeds `maxFields` fields.
   */
  decode(encoded: Buffer, maxFields = Infinity): Message<All> {
    const budget = { left: maxFields, most: maxFields, prefix: this.#tooManyFields };
    return this.read(new ProtoReader(encoded), 0, budget) as Message<All>;
  }

  encode(draft: Draft<All>): Buffer {
    writer.begin();
    this.write(draft);
    return writer.finish();
  }

  /** The length of the result of {@link encode}, computed without encoding anything. */
  lengthOf(draft: Draft<All>): number {
    let length = 0;
    for (const field of this.#backwards) {
      const value = draft[field.name] as unknown;
      if (value === undefined) continue;
      if (field.isList) for (const item of value as readonly unknown[]) length += fieldLength(field, item);
      else if (field.isOptional || !isDefault(value)) length += fieldLength(field, value);
    }
    return length;
  }

  /** Fills in the defaults of a draft, by encoding and decoding it. */
  complete(draft: Draft<All>): Message<All> {
    return this.decode(this.encode(draft));
  }

  /** {@link encode} with gRPC's length prefix. The length includes `moreBytes` that the caller appends. */
  encodeFramed(draft: Draft<All>, moreBytes = 0, expectedLength = 0): Buffer {
    writer.begin(expectedLength);
    this.write(draft);
    writer.uint32(writer.length + moreBytes);
    writer.byte(0);
    return writer.finish();
  }

  /** @internal */
  read(reader: ProtoReader, depth: number, budget: FieldBudget): unknown {
    if (depth > MAX_MESSAGE_DEPTH) throw malformed('messages that are nested too deep');
    const read: Record<string, unknown> = Object.assign({}, this.#defaults);
    while (!reader.isAtEnd) {
      countField(budget);
      const tag = Number(reader.varint());
      const field = this.#byNumber.get(Math.floor(tag / 8));
      if (field === undefined) {
        reader.skip(tag % 8);
        continue;
      }
      const { name } = field;
      const isBytes = field.kind === 'bytes' || field.kind === 'string' || field.kind === 'message';
      if (field.isList && !isBytes && tag % 8 === 2) {
        // A packed repeated field.
        const packed = reader.nested();
        while (!packed.isAtEnd) {
          countField(budget);
          addTo(read, name, readValue(packed, field, depth, budget));
        }
        continue;
      }
      if (tag % 8 !== (isBytes ? 2 : 0)) throw malformed(`a wrong type for ${name}`);
      const value = readValue(reader, field, depth, budget);
      if (field.isList) addTo(read, name, value);
      else read[name] = value;
    }
    return read;
  }

  /** @internal */
  write(draft: Draft<All>): void {
    for (const field of this.#backwards) {
      const value = draft[field.name] as unknown;
      if (value === undefined) continue;
      if (!field.isList) {
        if (field.isOptional || !isDefault(value)) writeField(field, value);
        continue;
      }
      const items = value as readonly unknown[];
      for (let at = items.length - 1; at >= 0; at--) writeField(field, items[at]);
    }
  }
}

/** gRPC's prefix of a message: a flag, and the length in four bytes. */
const PREFIX_BYTES = 5;

/**
 * Fields that many messages have in common, and that are encoded once for all those messages. Only the encoding is
 * kept, because the objects of a draft take many times as much memory.
 */
export class SharedFields<All extends Fields = Fields> {
  readonly #type: MessageType<All>;
  readonly #draft: () => Draft<All>;
  readonly #onKept: ((bytes: number) => void) | undefined;
  #bytes: Buffer | null = null;
  #framed: Buffer | null = null;
  #moreBytes = 0;

  /** `onKept` is called with the memory size of each encoding that these fields keep. */
  constructor(type: MessageType<All>, draft: () => Draft<All>, onKept?: (bytes: number) => void) {
    this.#type = type;
    this.#draft = draft;
    this.#onKept = onKept;
  }

  get draft(): Draft<All> {
    return this.#draft();
  }

  get bytes(): Buffer {
    return (this.#bytes ??= this.#keep(this.#type.encode(this.draft)));
  }

  /**
   * Encodes these fields as the start of a gRPC message, to which the caller appends `moreBytes`. That is valid because
   * protobuf allows fields in any order.
   */
  framed(moreBytes: number): Buffer {
    if (this.#framed === null) {
      const { draft } = this;
      const length = PREFIX_BYTES + this.#type.lengthOf(draft);
      this.#framed = this.#keep(this.#type.encodeFramed(draft, moreBytes, length));
    } else if (this.#moreBytes !== moreBytes) {
      // Make a copy, because a stream may not have sent the earlier encoding yet.
      this.#framed = owned(Buffer.from(this.#framed));
      this.#framed.writeUInt32BE(this.#framed.length - PREFIX_BYTES + moreBytes, 1);
    }
    this.#moreBytes = moreBytes;
    return this.#framed;
  }

  #keep(encoded: Buffer): Buffer {
    const kept = owned(encoded);
    this.#onKept?.(keptBytes(kept));
    return kept;
  }
}

function defaultOf({ isList, isOptional, kind }: Field): unknown {
  if (isList) return [];
  return isOptional ? undefined : DEFAULTS[kind];
}

/** Whether a value is a default, which protobuf omits from the encoding. */
export function isDefault(value: unknown): boolean {
  return (
    value === 0 || value === false || value === '' || (value instanceof Uint8Array && value.length === 0)
  );
}

function addTo(read: Record<string, unknown>, name: string, value: unknown): void {
  const items = read[name] as unknown[];
  // The default empty list is shared by all messages, and must not be modified.
  if (items.length === 0) read[name] = [value];
  else items.push(value);
}

function countField(budget: FieldBudget): void {
  if (--budget.left < 0)
    throw new GrpcError(
      'invalidArgument',
      `${budget.prefix}the message has more than ${budget.most} fields (--max-transaction-keys)`,
    );
}

function readValue(reader: ProtoReader, field: NamedField, depth: number, budget: FieldBudget): unknown {
  switch (field.kind) {
    case 'bytes':
      return reader.bytes();
    case 'string':
      return reader.bytes().toString('utf8');
    case 'int64':
      return reader.signed();
    case 'uint64':
      return reader.varint();
    case 'uint32':
    case 'enum':
      return Number(reader.varint()) % 2 ** 32;
    case 'bool':
      return reader.varint() !== 0;
    case 'message':
      return field.type?.().read(reader.nested(), depth + 1, budget);
  }
}

function writeField(field: NamedField, value: unknown): void {
  const { kind, number } = field;
  const before = writer.length;
  switch (kind) {
    case 'bytes':
      writer.bytes(value as Uint8Array);
      break;
    case 'string':
      writer.text(value as string);
      break;
    case 'message':
      field.type?.().write(value as Draft<Fields>);
      break;
    case 'bool':
      writer.byte(value === true ? 1 : 0);
      return writer.varint(8 * number);
    case 'int64':
    case 'uint64':
    case 'uint32':
    case 'enum':
      writer.varint(value as Int);
      return writer.varint(8 * number);
  }
  writer.varint(writer.length - before);
  writer.varint(8 * number + 2);
}

function fieldLength({ kind, number, type }: NamedField, value: unknown): number {
  const tag = varintLength(8 * number);
  if (kind === 'bool') return tag + 1;
  if (kind !== 'bytes' && kind !== 'string' && kind !== 'message') return tag + varintLength(value as Int);
  const length = type?.().lengthOf(value as Draft<Fields>) ?? Buffer.byteLength(value as Uint8Array | string);
  return tag + varintLength(length) + length;
}
