// The services that nodes may use: three stores with different consistency, and a source of timestamps. Keys and values
// are held as JSON with sorted fields, so that comparing the strings compares them by structure.
import type { Random } from '../../../util/random.ts';
import type { Body } from '../message-relay.ts';
import { stringifyExact } from './exact-json.ts';

export const SERVICE_NAMES: readonly string[] = ['lin-kv', 'seq-kv', 'lww-kv', 'lin-tso'];

/** A reader of `seq-kv` lags by fewer than this many changes. */
const KEPT_STATES = 32;
/** The probability that a request to `lww-kv` makes its two copies agree on the key. */
const MERGE_CHANCE = 0.25;
/** The approximate memory that an entry of a `Map` needs in addition to its strings. */
const ENTRY_BYTES = 100;

/** The fields of a reply as JSON without its braces, and the value that the key has afterwards. */
type Result = readonly [reply: string, value: string | undefined];

export class Services {
  /** The size of the data in the stores. */
  bytes = 0;
  readonly #random: Random;
  readonly #linearizable = new Map<string, string>();
  readonly #sequential = new Map<string, string>();
  /** The latest changes of `seq-kv`, each with the value before it. */
  readonly #undo: { readonly key: string; readonly before: string | undefined }[] = [];
  /** By sender: the number of the latest state of `seq-kv` that it has seen. */
  readonly #positions = new Map<string, number>();
  readonly #copies = [0, 1].map(() => ({
    values: new Map<string, string>(),
    times: new Map<string, number>(),
    clock: 0,
  }));
  #newest = 0;
  #timestamp = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** The body of the reply, as JSON. */
  answer(service: string, sender: string, request: Body): string {
    return `{${this.#reply(service, sender, request)},"in_reply_to":${stringifyExact(request['msg_id'])}}`;
  }

  #reply(service: string, sender: string, request: Body): string {
    const key = stringifyExact(request['key']);
    if (service === 'lin-kv') return this.#update(this.#linearizable, key, request);
    if (service === 'seq-kv') return this.#askSequential(sender, key, request);
    if (service === 'lww-kv') return this.#askCopy(key, { ...request, create_if_not_exists: false });
    return request['type'] === 'ts'
      ? `"type":"ts_ok","ts":${this.#timestamp++}`
      : error(10, 'lin-tso only takes ts');
  }

  /**
   * A request that changes nothing may be answered from an old state, but not from a state that is older than the
   * latest one its sender has seen.
   */
  #askSequential(sender: string, key: string, request: Body): string {
    const furthest = Math.min(this.#newest - (this.#positions.get(sender) ?? 0), this.#undo.length);
    const behind = this.#random.below(furthest + 1);
    const current = this.#sequential.get(key);
    const change = this.#undo.slice(this.#undo.length - behind).find((one) => one.key === key);
    const past = change === undefined ? current : change.before;
    const [stale, after] = perform(request, past);
    if (after === past) {
      this.#positions.set(sender, this.#newest - behind);
      return stale;
    }
    if (this.#undo.push({ key, before: current }) === KEPT_STATES) this.#undo.shift();
    this.#positions.set(sender, ++this.#newest);
    return this.#update(this.#sequential, key, request);
  }

  /** Each copy has a clock of its own, so the write that wins need not be the later one. */
  #askCopy(key: string, request: Body): string {
    const copy = this.#random.pick(this.#copies);
    const reply = this.#update(copy.values, key, request);
    if (reply === WRITTEN || reply === SWAPPED) copy.times.set(key, ++copy.clock);
    if (!this.#random.chance(MERGE_CHANCE)) return reply;
    const latest = Math.max(...this.#copies.map(({ times }) => times.get(key) ?? 0));
    const value = this.#copies.find(({ times }) => times.get(key) === latest)?.values.get(key);
    for (const each of value === undefined ? [] : this.#copies) {
      this.#store(each.values, key, value);
      each.times.set(key, latest);
      each.clock = Math.max(each.clock, latest);
    }
    return reply;
  }

  #update(values: Map<string, string>, key: string, request: Body): string {
    const [reply, value] = perform(request, values.get(key));
    this.#store(values, key, value);
    return reply;
  }

  #store(values: Map<string, string>, key: string, value: string | undefined): void {
    if (value === undefined) return;
    const before = values.get(key);
    this.bytes += value.length + (before === undefined ? key.length + ENTRY_BYTES : -before.length);
    values.set(key, value);
  }
}

const WRITTEN = '"type":"write_ok"';
const SWAPPED = '"type":"cas_ok"';
const MISSING = error(20, 'key does not exist');

function perform(request: Body, current: string | undefined): Result {
  switch (request['type']) {
    case 'read':
      return [current === undefined ? MISSING : `"type":"read_ok","value":${current}`, current];
    case 'write':
      return [WRITTEN, stringifyExact(request['value'])];
    case 'cas': {
      if (current === undefined && request['create_if_not_exists'] !== true) return [MISSING, current];
      const from = stringifyExact(request['from']);
      if (current === undefined || current === from) return [SWAPPED, stringifyExact(request['to'])];
      return [error(22, `current value ${current} is not ${from}`), current];
    }
    default:
      return [error(10, 'a store takes read, write and cas'), current];
  }
}

function error(code: number, text: string): string {
  return `"type":"error","code":${code},"text":${JSON.stringify(text)}`;
}
