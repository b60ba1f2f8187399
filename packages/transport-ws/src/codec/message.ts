// The format of Raft's messages in the peer protocol. Numbers are big-endian, and `u53` is an integer below 2^53 in
// eight bytes.
//
// A message begins with its version (u8, 2), type (u8) and term (u53). These fields follow:
//
//   type  message               fields
//   1     `pre-vote-request`    last index u53, last term u53
//   2     `pre-vote-response`   granted u8 (0, 1)
//   3     `vote-request`        last index u53, last term u53, transfer u8 (0, 1)
//   4     `vote-response`       granted u8 (0, 1)
//   5     `append-request`      previous index u53, previous term u53, commit u53, round u53, count u32, entries
//   6     `append-accepted`     match u53, round u53
//   7     `append-rejected`     previous index u53, hint index u53, hint term u53, round u53
//   8     `heartbeat-request`   commit u53, round u53
//   9     `heartbeat-response`  round u53
//   10    `timeout-now`         last index u53, last term u53
//   11    `read-request`        incarnation u53, id u53
//   12    `read-response`       incarnation u53, id u53, index u53
//   13    `propose-request`     incarnation u53, id u53, count u32, commands
//   14    `propose-accepted`    incarnation u53, id u53, first index u53
//   15    `propose-refused`     incarnation u53, id u53
//   16    `entries-request`     from u53, through u53, term of the entries u53
//   17    `entries-response`    from u53, count u32, entries
//   18    `early-commit`        index u53
//   19    `commit-request`      index u53
//
// `round` numbers the leader's confirmations of reads, and a follower echoes the number. `match` is the index up to
// which the follower's log agrees with the leader's. The hint is the last position at which the two logs can still
// agree. `incarnation` identifies one start of the node that sent the request. An entry consists of its kind (u8: 0
// noop, 1 command, 2 configuration), term (u53), length (u32) and data. The first entry has the index after the
// previous index; in an `entries-response` it has the index `from`. A command consists of its length (u32) and data.
//
// With `early-commit`, a leader lets a follower commit up to an index once the follower has stored the entries. A
// leader sends it only if all members know the type. With `commit-request`, a follower that has open watches asks to be
// told at once when the index commits, and to commit later entries early. It sends the request in the frames of its
// answers to appends and heartbeats.
//
// Messages that are sent in one turn of the event loop share a frame, as long as they fit into 1 MiB together. One
// frame contains at most 262,144 messages, entries and commands in total, because in memory each takes much more space
// than in the frame.
import type { Entry, EntryKind, LogIndex, LogPosition, Message, RequestName, Term } from '@seaworthy/core';

import { badFrame, ByteReader, ByteWriter } from './bytes.ts';

/** The version of the message format; the first byte of every message. */
export const MESSAGE_VERSION = 2;

/**
 * The maximum number of messages, entries and commands in one frame. Each item is decoded into an object that is many
 * times larger than its smallest encoding. With a limit on bytes alone, a frame of 16 MiB could therefore use half a
 * gigabyte of memory.
 */
export const MAX_ITEMS_PER_FRAME = 262_144;

const TYPE_NUMBER: Readonly<Record<Message['type'], number>> = {
  'pre-vote-request': 1,
  'pre-vote-response': 2,
  'vote-request': 3,
  'vote-response': 4,
  'append-request': 5,
  'append-accepted': 6,
  'append-rejected': 7,
  'heartbeat-request': 8,
  'heartbeat-response': 9,
  'timeout-now': 10,
  'read-request': 11,
  'read-response': 12,
  'propose-request': 13,
  'propose-accepted': 14,
  'propose-refused': 15,
  'entries-request': 16,
  'entries-response': 17,
  'early-commit': 18,
  'commit-request': 19,
};
/** Types are numbered without gaps. A node names this number in its greeting, and is sent no higher type. */
export const MESSAGE_TYPES: number = Math.max(...Object.values(TYPE_NUMBER));
/** The number of types that a node knows if its greeting names none. */
export const BASIC_MESSAGE_TYPES = 17;
const TYPE_NAME = new Map(Object.entries(TYPE_NUMBER).map(([name, n]) => [n, name as Message['type']]));

const KIND_NUMBER: Readonly<Record<EntryKind, number>> = { noop: 0, command: 1, configuration: 2 };
const KIND_NAME: readonly EntryKind[] = ['noop', 'command', 'configuration'];

/** Version, type and term. */
const HEAD_BYTES = 2 + 8;
const POSITION_BYTES = 16;
/** The size of a request's id: the incarnation of its sender, and a number. */
const NAME_BYTES = 16;
/** The size of the length field that precedes a command. */
const COMMAND_HEAD_BYTES = 4;
/**
 * The size of an entry's kind, term and length fields. The index is not encoded, because it follows from the entry's
 * position in the message.
 */
const ENTRY_HEAD_BYTES = 1 + 8 + 4;

/** Whether a node that knows `messageTypes` types can decode messages of this type. */
export function isKnownType(type: Message['type'], messageTypes: number): boolean {
  return TYPE_NUMBER[type] <= messageTypes;
}

/** The number of items that a message counts as, for the limit {@link MAX_ITEMS_PER_FRAME}. */
export function itemsOf(message: Message): number {
  if ('entries' in message) return 1 + message.entries.length;
  return message.type === 'propose-request' ? 1 + message.commands.length : 1;
}

/** The number of bytes that {@link encodeMessage} gives. */
export function encodedMessageSize(message: Message): number {
  switch (message.type) {
    case 'pre-vote-request':
      return HEAD_BYTES + POSITION_BYTES;
    case 'vote-request':
      return HEAD_BYTES + POSITION_BYTES + 1;
    case 'pre-vote-response':
    case 'vote-response':
      return HEAD_BYTES + 1;
    case 'append-request':
      return HEAD_BYTES + POSITION_BYTES + 8 + 8 + encodedEntriesSize(message.entries);
    case 'append-accepted':
      return HEAD_BYTES + 8 + 8;
    case 'append-rejected':
      return HEAD_BYTES + 8 + POSITION_BYTES + 8;
    case 'heartbeat-request':
      return HEAD_BYTES + 8 + 8;
    case 'heartbeat-response':
    case 'early-commit':
    case 'commit-request':
      return HEAD_BYTES + 8;
    case 'timeout-now':
      return HEAD_BYTES + POSITION_BYTES;
    case 'read-request':
    case 'propose-refused':
      return HEAD_BYTES + NAME_BYTES;
    case 'read-response':
    case 'propose-accepted':
      return HEAD_BYTES + NAME_BYTES + 8;
    case 'entries-request':
      return HEAD_BYTES + 8 + 8 + 8;
    case 'entries-response':
      return HEAD_BYTES + 8 + encodedEntriesSize(message.entries);
    case 'propose-request': {
      let size = HEAD_BYTES + NAME_BYTES + 4;
      for (const command of message.commands) size += COMMAND_HEAD_BYTES + command.byteLength;
      return size;
    }
  }
}

function encodedEntriesSize(entries: readonly Entry[]): number {
  let size = 4;
  for (const { data } of entries) size += ENTRY_HEAD_BYTES + data.byteLength;
  return size;
}

/** Encodes one message. */
export function encodeMessage(message: Message): Uint8Array {
  const writer = new ByteWriter(encodedMessageSize(message));
  writeMessage(writer, message);
  return writer.finish();
}

/**
 * Decodes one message that counts as at most `maxItems` items. Payloads are views of `bytes`. The only error that it
 * throws is a `TransportError` with the code `bad_frame`.
 */
export function decodeMessage(bytes: Uint8Array, maxItems: number = MAX_ITEMS_PER_FRAME): Message {
  return readMessage(new ByteReader(bytes), maxItems);
}

/** @internal Like {@link decodeMessage}, but reads the remaining bytes of `reader`. */
export function readMessage(reader: ByteReader, maxItems: number): Message {
  if (maxItems < 1) throw badFrame(`expected at most ${MAX_ITEMS_PER_FRAME} messages, entries and commands`);
  const version = reader.u8();
  if (version !== MESSAGE_VERSION)
    throw badFrame(`expected message version ${MESSAGE_VERSION}, got ${version}`);
  const number = reader.u8();
  const type = TYPE_NAME.get(number);
  if (type === undefined) throw badFrame(`unknown message type ${number}`);
  const message = readBody(reader, type, readTerm(reader), maxItems - 1);
  reader.finish();
  return message;
}

/** @internal Like {@link encodeMessage}, but writes to `writer`. */
export function writeMessage(writer: ByteWriter, message: Message): void {
  writer.u8(MESSAGE_VERSION);
  writer.u8(TYPE_NUMBER[message.type]);
  writer.u53(message.term);
  switch (message.type) {
    case 'pre-vote-request':
      writePosition(writer, message.last);
      return;
    case 'vote-request':
      writePosition(writer, message.last);
      writer.u8(Number(message.transfer));
      return;
    case 'pre-vote-response':
    case 'vote-response':
      writer.u8(Number(message.granted));
      return;
    case 'append-request':
      writePosition(writer, message.previous);
      writer.u53(message.commit);
      writer.u53(message.round);
      writeEntries(writer, message.previous.index, message.entries);
      return;
    case 'append-accepted':
      writer.u53(message.match);
      writer.u53(message.round);
      return;
    case 'append-rejected':
      writer.u53(message.previous);
      writePosition(writer, message.hint);
      writer.u53(message.round);
      return;
    case 'heartbeat-request':
      writer.u53(message.commit);
      writer.u53(message.round);
      return;
    case 'heartbeat-response':
      writer.u53(message.round);
      return;
    case 'early-commit':
    case 'commit-request':
      writer.u53(message.index);
      return;
    case 'timeout-now':
      writePosition(writer, message.last);
      return;
    case 'read-request':
    case 'propose-refused':
      writeName(writer, message);
      return;
    case 'read-response':
      writeName(writer, message);
      writer.u53(message.index);
      return;
    case 'propose-accepted':
      writeName(writer, message);
      writer.u53(message.first);
      return;
    case 'propose-request':
      writeName(writer, message);
      writeCommands(writer, message.commands);
      return;
    case 'entries-request':
      writer.u53(message.from);
      writer.u53(message.through);
      writer.u53(message.entriesTerm);
      return;
    case 'entries-response':
      writer.u53(message.from);
      writeEntries(writer, message.from - 1, message.entries);
      return;
  }
}

function readBody(reader: ByteReader, type: Message['type'], term: Term, maxItems: number): Message {
  switch (type) {
    case 'pre-vote-request':
      return { type, term, last: readPosition(reader) };
    case 'vote-request':
      return { type, term, last: readPosition(reader), transfer: reader.boolean() };
    case 'pre-vote-response':
    case 'vote-response':
      return { type, term, granted: reader.boolean() };
    case 'append-request': {
      const previous = readPosition(reader);
      const commit = readIndex(reader);
      const round = reader.u53();
      const entries = readEntries(reader, previous.index, maxItems);
      return { type, term, previous, entries, commit, round };
    }
    case 'append-accepted':
      return { type, term, match: readIndex(reader), round: reader.u53() };
    case 'append-rejected':
      return {
        type,
        term,
        previous: readIndex(reader),
        hint: readPosition(reader),
        round: reader.u53(),
      };
    case 'heartbeat-request':
      return { type, term, commit: readIndex(reader), round: reader.u53() };
    case 'heartbeat-response':
      return { type, term, round: reader.u53() };
    case 'early-commit':
    case 'commit-request':
      return { type, term, index: readIndex(reader) };
    case 'timeout-now':
      return { type, term, last: readPosition(reader) };
    case 'read-request':
    case 'propose-refused':
      return { type, term, ...readName(reader) };
    case 'read-response':
      return { type, term, ...readName(reader), index: readIndex(reader) };
    case 'propose-accepted':
      return { type, term, ...readName(reader), first: readIndex(reader) };
    case 'propose-request':
      return { type, term, ...readName(reader), commands: readCommands(reader, maxItems) };
    case 'entries-request':
      return {
        type,
        term,
        from: readIndex(reader),
        through: readIndex(reader),
        entriesTerm: readTerm(reader),
      };
    case 'entries-response': {
      const from = readIndex(reader);
      return { type, term, from, entries: readEntries(reader, from - 1, maxItems) };
    }
  }
}

function writeName(writer: ByteWriter, { incarnation, id }: RequestName): void {
  writer.u53(incarnation);
  writer.u53(id);
}

function readName(reader: ByteReader): RequestName {
  return { incarnation: reader.u53(), id: reader.u53() };
}

function writeCommands(writer: ByteWriter, commands: readonly Uint8Array[]): void {
  writer.u32(commands.length);
  for (const command of commands) {
    writer.u32(command.byteLength);
    writer.raw(command);
  }
}

function readCommands(reader: ByteReader, maxItems: number): readonly Uint8Array[] {
  const count = readCount(reader, 'commands', COMMAND_HEAD_BYTES, maxItems);
  return Array.from({ length: count }, () => reader.raw(reader.u32()));
}

/**
 * Reads the number of items that follow, each of which takes at least `minBytes`. The number is checked before anything
 * is allocated.
 */
function readCount(reader: ByteReader, what: string, minBytes: number, max: number): number {
  const count = reader.u32();
  if (count * minBytes > reader.remaining)
    throw badFrame(`${count} ${what} cannot fit in ${reader.remaining} bytes`);
  if (count > max)
    throw badFrame(`expected at most ${max} more messages, entries and commands, got ${count} ${what}`);
  return count;
}

function writeEntries(writer: ByteWriter, previous: number, entries: readonly Entry[]): void {
  writer.u32(entries.length);
  let index = previous;
  for (const entry of entries) {
    index += 1;
    if (entry.index !== index)
      throw new RangeError(`entries must be contiguous: expected ${index}, got ${entry.index}`);
    writer.u8(KIND_NUMBER[entry.kind]);
    writer.u53(entry.term);
    writer.u32(entry.data.byteLength);
    writer.raw(entry.data);
  }
}

function readEntries(reader: ByteReader, previous: number, maxItems: number): readonly Entry[] {
  const count = readCount(reader, 'entries', ENTRY_HEAD_BYTES, maxItems);
  if (previous + count > Number.MAX_SAFE_INTEGER) throw badFrame('expected log indices below 2^53');
  const entries: Entry[] = [];
  for (let offset = 1; offset <= count; offset++) {
    const number = reader.u8();
    const kind = KIND_NAME[number];
    if (kind === undefined) throw badFrame(`unknown kind of entry ${number}`);
    const term = readTerm(reader);
    entries.push({ index: (previous + offset) as LogIndex, term, kind, data: reader.raw(reader.u32()) });
  }
  return entries;
}

function writePosition(writer: ByteWriter, position: LogPosition): void {
  writer.u53(position.index);
  writer.u53(position.term);
}

function readPosition(reader: ByteReader): LogPosition {
  return { index: readIndex(reader), term: readTerm(reader) };
}

function readTerm(reader: ByteReader): Term {
  return reader.u53() as Term;
}

function readIndex(reader: ByteReader): LogIndex {
  return reader.u53() as LogIndex;
}
