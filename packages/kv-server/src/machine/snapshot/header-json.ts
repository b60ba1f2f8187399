import type { CapturedAccess } from '../access/access.ts';
import { permission } from '../access/changes.ts';
import { Permission } from '../access/permission.ts';

/*
 * The JSON of a snapshot's header. It holds all users, roles and tokens, and its text would take several times their
 * memory. So it is written and parsed one user, token or permission at a time.
 */

/** A piece of JSON text, or a permission, whose length is known without its text. */
export type JsonPiece = string | Permission;

/** The pieces of `JSON.stringify({ ...fields, access })`. */
export function* headerJson(
  fields: object,
  access: CapturedAccess | null,
): Generator<JsonPiece, void, undefined> {
  if (access === null) return yield JSON.stringify(fields);
  const { users, roles, tokens, ...choices } = access;
  yield `${JSON.stringify({ ...fields, access: choices }).slice(0, -'}}'.length)},"users":`;
  yield* listOf(users, (user) => [JSON.stringify(user)]);
  yield ',"roles":';
  yield* listOf(roles, function* ([name, permissions]) {
    yield `[${JSON.stringify(name)},`;
    yield* listOf(permissions, (each) => [each]);
    yield ']';
  });
  yield ',"tokens":';
  yield* listOf(tokens, (token) => [JSON.stringify(token)]);
  yield '}}';
}

function* listOf<Item>(
  items: readonly Item[],
  piecesOf: (item: Item) => Iterable<JsonPiece>,
): Generator<JsonPiece, void, undefined> {
  yield '[';
  for (const [at, item] of items.entries()) {
    if (at > 0) yield ',';
    yield* piecesOf(item);
  }
  yield ']';
}

/** The depth of the object that describes a user or a token. No other part of the header is nested this deeply. */
const ITEM_DEPTH = 5;
/** The depth of a permission, which is in the list of a role. */
const PERMISSION_DEPTH = 6;

const [QUOTE, BACKSLASH, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\[]{}');

/**
 * Parses a header while it arrives. Each user, token and permission is cut out and parsed as soon as it is complete.
 * In the outline that remains, its number takes its place. Both methods throw if the header is malformed.
 */
export class HeaderParser {
  readonly #outline: string[] = [];
  readonly #items: unknown[] = [];
  /** The bytes since an item last began or ended. */
  #pending: Uint8Array[] = [];
  #depth = 0;
  /** The depth of the item that is being read; 0 between items. */
  #itemDepth = 0;
  #isInString = false;
  #isEscaped = false;

  push(bytes: Uint8Array): void {
    let start = 0;
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at];
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === QUOTE) this.#isInString = !this.#isInString;
      else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
      else if (byte === OPEN_LIST) this.#depth++;
      else if (byte === CLOSE_LIST) this.#depth--;
      else if (byte === OPEN_OBJECT && ++this.#depth >= ITEM_DEPTH && this.#itemDepth === 0) {
        this.#outline.push(`${this.#takeText(bytes.subarray(start, at))}${this.#items.length}`);
        [this.#itemDepth, start] = [this.#depth, at];
      } else if (byte === CLOSE_OBJECT && this.#depth-- === this.#itemDepth) {
        const item: unknown = JSON.parse(this.#takeText(bytes.subarray(start, at + 1)));
        this.#items.push(
          this.#itemDepth === PERMISSION_DEPTH ? new Permission(permission.parse(item)) : item,
        );
        [this.#itemDepth, start] = [0, at + 1];
      }
    }
    this.#pending.push(bytes.subarray(start));
  }

  /** The header as `JSON.parse` would return it, except that permissions are instances of {@link Permission}. */
  end(): unknown {
    return this.#withItems(JSON.parse(this.#outline.join('') + this.#takeText(new Uint8Array(0))), 1);
  }

  #takeText(last: Uint8Array): string {
    const text = Buffer.concat([...this.#pending, last]).toString('utf8');
    this.#pending = [];
    return text;
  }

  #withItems(value: unknown, depth: number): unknown {
    if (typeof value === 'number' && depth >= ITEM_DEPTH) return this.#items[value];
    if (typeof value !== 'object' || value === null) return value;
    const inner = (member: unknown): unknown => this.#withItems(member, depth + 1);
    if (Array.isArray(value)) return value.map(inner);
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, inner(member)]));
  }
}
