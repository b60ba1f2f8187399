import { ChaosError, messageOf } from '../../../errors.ts';
import { showValue } from '../../../util/show-value.ts';
import { toCompletion, type StoreCompletion } from '../../clients/client.ts';
import type { Json, Operation } from '../../history/operation.ts';
import type { Completion, Invocation } from '../../history/recorder.ts';
import { toJson } from '../../history/to-json.ts';
import { DEFAULT_READS } from '../../history/writes.ts';
import { yesOrNo } from '../../workloads/results.ts';
import { decode } from '../../workloads/single-key/decode.ts';
import type { ClientActivity } from '../../workloads/workload.ts';

type Fields = Readonly<Record<string, unknown>>;
type ValidatedWorkload = Pick<
  ClientActivity,
  'storeModel' | 'completeRequest' | 'results' | 'reads' | 'isolation'
>;
type Common = Pick<Completion, 'type' | 'node' | 'revision' | 'error'>;

/** The fields that the recorder sets. A client that returns `{ ...operation, type }` must not overwrite them. */
const RECORDED = new Set('index time process f key request workload beside final comparison'.split(' '));
const INTERPRETED = new Set(['type', 'value', 'current', 'answer', 'since', 'node', 'revision', 'error']);

/**
 * Validates what the client of a test returns. A value that the checker would misread, such as a row count in place of
 * a boolean, would make a healthy system look broken. Such a value causes a `bad_client` error instead.
 */
export class CompletionValidator {
  readonly #workload: ValidatedWorkload;
  readonly #acceptsDriverBooleans: boolean;
  /** For reads and compare-and-set: whether any `ok` completion had a value. */
  readonly #hadValue = new Map<string, boolean>();

  /** `acceptsDriverBooleans`: whether the result of a `cas` may be 1 or `OK` in place of true. */
  constructor(workload: ValidatedWorkload, acceptsDriverBooleans = false) {
    this.#workload = workload;
    this.#acceptsDriverBooleans = acceptsDriverBooleans;
  }

  /** Converts what the client returned to a completion, in the form that the history has for this workload. */
  validate(operation: Operation, returned: unknown): Completion {
    const { completeRequest, storeModel } = this.#workload;
    if (completeRequest !== undefined)
      return completeRequest(operation, commonFields(operation, returned), returned);
    if (storeModel === undefined) return this.#ofOperation(operation, returned);
    const invocation = { value: null, ...operation } as Invocation;
    const converts = this.#acceptsDriverBooleans && invocation.f === 'cas';
    return this.#ofSingleKey(invocation, converts ? withBoolean(invocation, returned) : returned);
  }

  #ofSingleKey(invocation: Invocation, returned: unknown): Completion {
    const common = commonFields(invocation, returned);
    if (common.type !== 'ok') return common;
    const { value, current } = returned as Fields;
    const { f } = invocation;
    let stored: Pick<StoreCompletion, 'value' | 'current'> = {};
    let result = {};
    if (f === 'read' || f === 'get') {
      // `Map.get` and many drivers answer undefined for a missing key.
      this.#note(f, value !== undefined);
      stored = { value: this.#storedValue(invocation, 'value', value ?? null) };
    } else if (f === 'cas') {
      if (value && value !== true)
        throw mistake(invocation, 'value', 'true or false: whether it matched', value);
      this.#note(f, typeof value === 'boolean');
      const isReported = value !== true && current !== undefined;
      stored = {
        value: value === true,
        ...(isReported ? { current: this.#storedValue(invocation, 'current', current) } : {}),
      };
    } else if (f === 'delete' && typeof value === 'boolean') stored = { value };
    // The `value` of a write's completion is the value that was written, so store the client's answer in `result`.
    else if (value !== undefined) result = { result: asJson(value) };
    return {
      ...toCompletion(invocation, { ...common, ...stored }, (text) =>
        decode(this.#workload.storeModel ?? 'kv', text),
      ),
      ...result,
    };
  }

  #ofOperation(operation: Operation, returned: unknown): Completion {
    const { results = {}, reads = DEFAULT_READS, isolation } = this.#workload;
    let common: Completion = commonFields(operation, returned);
    if (common.type !== 'ok') return common;
    if (isolation !== undefined && operation.f === 'txn')
      common = ofTransaction(operation, returned as Fields, common);
    const { value } = returned as Fields;
    const conversion = Object.hasOwn(results, operation.f) ? results[operation.f] : undefined;
    if ((conversion !== undefined || reads.includes(operation.f)) && operation.value === undefined)
      this.#note(operation.f, value !== undefined);
    if (conversion === undefined && value === undefined) return common;
    // A missing result is converted as null only if the operation has no argument. Otherwise `convert` falls back to
    // the argument.
    const given = value === undefined && operation.value === undefined ? null : value;
    return { ...common, value: convert(operation, given, conversion ?? ((json) => json)) };
  }

  /** Whether {@link expectValues} would pass. */
  get hasValues(): boolean {
    return [...this.#hadValue.values()].every(Boolean);
  }

  /**
   * Throws if the client never returned a value for some function. A client may omit the value for a missing key or a
   * refused compare-and-set. But a client that always omits it has simply forgotten to return it, and believing that
   * client would make the system appear to lose every write.
   */
  expectValues(): void {
    for (const [f, hadValue] of this.#hadValue) {
      if (hadValue) continue;
      const expected = f === 'cas' ? 'true or false: whether it matched' : 'what was read, or null';
      throw new ChaosError(
        'bad_client',
        `the client never returned a value for ${f}: expected { type: 'ok', value } with ${expected}`,
      );
    }
  }

  #note(f: string, hasValue: boolean): void {
    this.#hadValue.set(f, hasValue || this.#hadValue.get(f) === true);
  }

  /**
   * Returns the value as text, in the form that {@link decode} accepts. A number survives that round trip unchanged.
   */
  #storedValue(invocation: Invocation, field: string, value: unknown): string | null {
    if (value === null || typeof value === 'string') return value;
    const hasNumbers = this.#workload.storeModel === 'register';
    const isNumber = typeof value === 'number' || typeof value === 'bigint';
    if (hasNumbers && isNumber && Number.isFinite(Number(value))) return String(value);
    throw mistake(
      invocation,
      field,
      `the stored ${hasNumbers ? 'number or ' : ''}string, or null for a missing key`,
      value,
    );
  }
}

/**
 * Converts the result of a `cas` to a boolean. By default, a connection's outcome has the operation's own value, which
 * does not say whether the `cas` matched.
 */
function withBoolean(invocation: Invocation, returned: unknown): unknown {
  if (commonFields(invocation, returned).type !== 'ok') return returned;
  const fields = returned as Fields;
  return { ...fields, value: convert(invocation, fields['value'], yesOrNo) };
}

/**
 * Extracts the type, the optional details and the client's extra fields, all in a form that the history file can hold.
 */
function commonFields(invocation: Operation, returned: unknown): Common {
  if (typeof returned !== 'object' || returned === null)
    throw mistake(invocation, 'result', "an object such as { type: 'ok', value }", returned);
  const { type, node = null, revision = null, error = null } = returned as Fields;
  if (type !== 'ok' && type !== 'fail' && type !== 'info')
    throw mistake(invocation, 'type', "'ok', 'fail' or 'info'", type);
  // etcd's APIs give 64-bit numbers as strings.
  if (revision !== null && !Number.isSafeInteger(Number(revision)))
    throw mistake(invocation, 'revision', 'a whole number', revision);
  const own = Object.entries(returned).filter(([name]) => !RECORDED.has(name) && !INTERPRETED.has(name));
  return {
    ...Object.fromEntries(own.map(([name, value]) => [name, asJson(value)])),
    type,
    ...(node === null ? {} : { node: asText(node) }),
    ...(revision === null ? {} : { revision: Number(revision) }),
    ...(error === null ? {} : { error: error instanceof Error ? messageOf(error) : asText(error) }),
  };
}

/**
 * Validates the result of a transaction. A transaction with reads must return a value, because its reads would
 * otherwise count as reads of empty keys.
 */
function ofTransaction(
  operation: Operation,
  { value, commit = null }: Fields,
  common: Completion,
): Completion {
  const hasRead = [operation.value].flat().some((step) => Array.isArray(step) && step[0] === 'r');
  if (hasRead && value === undefined)
    throw mistake(operation, 'value', 'the same steps, with the value of each read filled in', value);
  const { commit: _given, ...rest } = common;
  if (commit === null) return rest;
  const isWhole =
    typeof commit === 'bigint' ||
    Number.isSafeInteger(commit) ||
    (typeof commit === 'string' && /^\d+$/.test(commit));
  if (!isWhole)
    throw mistake(operation, 'commit', 'a whole number, as a string if it is beyond 2^53', commit);
  return { ...rest, commit: toJson(BigInt(commit as bigint | number | string)) as number | string };
}

/**
 * Applies `conversion` to the value that the client returned. If the client returned no value, the operation's own
 * value is used, as it is by default for any outcome.
 */
function convert(
  operation: Operation,
  value: unknown,
  conversion: (value: Json, operation: Operation) => Json,
): Json {
  let json: Json;
  try {
    json = toJson(value === undefined ? operation.value : value);
  } catch (cause) {
    throw mistake(operation, 'value', `what JSON can hold (not ${messageOf(cause)})`, value);
  }
  try {
    return toJson(conversion(json, operation));
  } catch (cause) {
    throw mistake(operation, 'value', messageOf(cause).replace(/^expected /, ''), value);
  }
}

/** The `bad_client` error about one field of what the client returned. */
export function mistake(
  { f, key = '', value = null }: Operation,
  field: string,
  expected: string,
  found: unknown,
): ChaosError {
  const operation = `${f}${key === '' ? '' : ` ${key}`}${value === null ? '' : ` ${JSON.stringify(value)}`}`;
  return new ChaosError(
    'bad_client',
    `the client's ${field} of ${operation}: expected ${expected}, found ${showValue(found)}`,
  );
}

/**
 * Returns a copy, since the client may change its object later. A value that JSON cannot hold is replaced by a
 * description.
 */
function asJson(value: unknown): unknown {
  try {
    return JSON.parse(JSON.stringify(value)) as unknown;
  } catch {
    return value === undefined ? undefined : showValue(value);
  }
}

function asText(value: unknown): string {
  return typeof value === 'string' ? value : showValue(value);
}
