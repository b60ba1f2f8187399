import { LazyList, type List } from './lazy-list.ts';
import { toJson } from './message-json.ts';
import type { MessageType } from './message-type.ts';
import { ProtoWriter } from './proto-writer.ts';

type AnyDraft = Readonly<Record<string, unknown>>;

/**
 * The number of bytes encoded in one step, which takes a few milliseconds. A page of a thousand typical keys is faster
 * to encode in a single step.
 */
const PIECE = 1_048_576;
/** The estimated encoding cost of each piece of a long message. */
const GROUP = PIECE / 2;
/** The cost of encoding a message in addition to its bytes. */
const MESSAGE = 256;
const writer = new ProtoWriter();

/**
 * Whether encoding the message in one step would block the event loop long enough to delay peers and other
 * clients.
 */
export function isLong(draft: unknown): boolean {
  return weightOf(draft) > PIECE;
}

/** Estimates the cost of encoding. Stops counting a list once the cost exceeds {@link PIECE}. */
function weightOf(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Uint8Array) return value.length;
  if (value instanceof LazyList) return Infinity;
  let weight = MESSAGE;
  if (Array.isArray(value))
    for (let at = 0; at < value.length && weight <= PIECE; at++) weight += weightOf(value[at]);
  // `Object.values` would allocate an array for each key in the answer.
  else for (const name in value) weight += weightOf((value as AnyDraft)[name]);
  return weight;
}

/**
 * Groups short items into batches, and yields each long item on its own. `from` is the index at which a batch begins.
 */
function* groupsOf(
  items: List<AnyDraft>,
): Generator<{ short: AnyDraft[]; from: number } | { long: AnyDraft }, void, undefined> {
  let short: AnyDraft[] = [];
  let total = 0;
  for (let at = 0; at < items.length; at++) {
    const item = items.at(at) as AnyDraft;
    const weight = weightOf(item);
    if (total + weight > GROUP && short.length > 0) {
      yield { short, from: at - short.length };
      [short, total] = [[], 0];
    }
    if (weight > PIECE) yield { long: item };
    else {
      short.push(item);
      total += weight;
    }
  }
  if (short.length > 0) yield { short, from: items.length - short.length };
}

/**
 * A part of a message. It is encoded only when the client can accept it, so that a long message takes little memory.
 */
export interface Piece {
  readonly length: number;
  readonly encode: () => Buffer;
}

/** Produces the result of `encodeFramed` in pieces. Yields whenever the caller should return to the event loop. */
export function* encodeLong(type: MessageType, draft: AnyDraft): Generator<void, Piece[], undefined> {
  const pieces = yield* piecesOf(type, draft);
  return [encoded(type.encodeFramed({}, lengthOf(pieces))), ...pieces];
}

/**
 * Relies on protobuf's merge rule: concatenated messages decode as one, with their repeated fields joined.
 */
function* piecesOf(type: MessageType, draft: AnyDraft): Generator<void, Piece[], undefined> {
  const pieces: Piece[] = [];
  for (const [name, field] of Object.entries(type.fields)) {
    const value = draft[name];
    if ((field.type === undefined && !field.isList) || !isLong(value)) {
      pieces.push({ length: type.lengthOf({ [name]: value }), encode: () => type.encode({ [name]: value }) });
      continue;
    }
    const items = (field.isList ? value : [value]) as List<AnyDraft>;
    for (const group of groupsOf(items)) {
      if ('short' in group) {
        // The closure must not refer to `group`, which would keep all items of a lazy list alive.
        const [from, to] = [group.from, group.from + group.short.length];
        const encode = (): Buffer => type.encode({ [name]: items.slice(from, to) });
        pieces.push({ length: type.lengthOf({ [name]: group.short }), encode });
      } else {
        const inner = yield* piecesOf(field.type?.() as MessageType, group.long);
        writer.begin();
        writer.varint(lengthOf(inner));
        writer.varint(8 * field.number + 2);
        pieces.push(encoded(writer.finish()));
        for (const piece of inner) pieces.push(piece);
      }
      yield;
    }
  }
  return pieces.filter(({ length }) => length > 0);
}

function encoded(bytes: Buffer): Piece {
  return { length: bytes.length, encode: () => bytes };
}

function lengthOf(pieces: readonly Piece[]): number {
  return pieces.reduce((sum, { length }) => sum + length, 0);
}

/** The text of {@link toJson} in pieces. */
export function* longJson(type: MessageType, draft: AnyDraft): Generator<string, void, undefined> {
  const long = Object.entries(type.fields).filter(
    ([name, field]) => (field.type !== undefined || field.isList) && isLong(draft[name]),
  );
  const without = Object.fromEntries(long.map(([name]) => [name, undefined]));
  const start = toJson(type, { ...draft, ...without }).slice(0, -1);
  yield start;
  for (const [at, [name, field]] of long.entries()) {
    const inner = field.type?.() as MessageType;
    let before = `${at === 0 && start === '{' ? '' : ','}"${name}":${field.isList ? '[' : ''}`;
    for (const group of groupsOf((field.isList ? draft[name] : [draft[name]]) as List<AnyDraft>)) {
      yield before;
      before = ',';
      if ('long' in group) yield* longJson(inner, group.long);
      // Cut the items out of the text `{"name":[items]}`.
      else yield toJson(type, { [name]: group.short }).slice(name.length + 5, -2);
    }
    if (field.isList) yield before === ',' ? ']' : `${before}]`;
  }
  yield '}';
}
