import { invalidArgument, isSeaworthyError, messageOf, SeaworthyError, type ValueIssue } from '../errors.ts';
import type { Bytes } from '../keys/bytes.ts';
import { asItem, isExact, parseJson, parseRounding, textOf, type WrittenValue } from '../keys/plain-item.ts';
import type { ReadValue } from '../keys/single-results.ts';
import { withoutRoundedNumbers } from '../util/json-numbers.ts';
import { isInQueue } from '../wire/index.ts';
import { differenceOf } from './difference.ts';
import { andThen, type MaybePromise } from './maybe-promise.ts';
import type { StandardSchema, Validation } from './standard-schema.ts';
import { deleteFields, unseenFields } from './stripped-fields.ts';

/** How a scope validates and types its values. */
export interface ScopeOptions<Input = unknown, Output = Input> {
  readonly schema: StandardSchema<Input, Output>;
  /**
   * Receives the `invalid_value` error of a stored value that does not fit. `list`, `watch` and
   * `mirror` then skip the value; without this option they fail.
   */
  readonly onInvalid?: ((error: SeaworthyError) => void) | undefined;
}

/** An item of a typed scope. `value` is the schema's output for the JSON in `text`. */
export type TypedItem<Value, Item = ReadValue> = Omit<Item, 'value' | 'json'> & { readonly value: Value };

type Checked<Value> =
  { readonly value: Value; readonly issues?: undefined } | { readonly issues: readonly ValueIssue[] };

/** What a watch and a mirror need of a codec. */
export type JsonDecoder<Value> = Pick<JsonCodec<unknown, Value>, 'decodeOrSkip'>;

/** Converts between a schema's values and stored JSON. */
export class JsonCodec<Input, Output> {
  readonly #options: ScopeOptions<Input, Output>;

  constructor(options: ScopeOptions<Input, Output>) {
    const given = options as Partial<ScopeOptions> | null;
    if (typeof given?.schema?.['~standard']?.validate !== 'function')
      throw invalidArgument('expected { schema } with a Standard Schema, such as one of zod or valibot');
    if (given.onInvalid !== undefined && typeof given.onInvalid !== 'function')
      throw invalidArgument('expected onInvalid to be a function');
    this.#options = { ...options };
  }

  /**
   * Encodes `input` as JSON that, when read back, gives exactly the schema's output for `input`. Normally the output is
   * stored, so that defaults are included and stripped fields are not. If the schema does not accept its own output,
   * the input is stored instead. Throws `invalid_argument` if neither works.
   */
  encode(key: Bytes, input: Input): MaybePromise<string> {
    const refusal = (why: string, issues: readonly ValueIssue[]): SeaworthyError =>
      errorOf('invalid_argument', key, why, issues);
    return andThen(this.#validate(input), (checked) => {
      if (checked.issues !== undefined) throw refusal('does not fit the schema', checked.issues);
      const output = checked.value;
      return andThen(this.#roundTrip(output, output), (first) => {
        if (first.issues === undefined) return first.value;
        // Reading such a value and writing it back would change it each time.
        if (first.drifts) throw refusal('is changed by the schema again when it is read', first.issues);
        return andThen(this.#roundTrip(input, output), (second) => {
          if (second.issues === undefined) return second.value;
          throw refusal('cannot be stored as JSON', second.issues);
        });
      });
    });
  }

  /**
   * Throws `invalid_value` if replacing the JSON `stored`, which the program has read, with `next` would lose a field
   * that the schema strips. A field that the schema reads and renames is not lost: without it, the output differs.
   */
  checkKeepsFields(key: Bytes, stored: string, next: string): MaybePromise<void> {
    const parse = (): unknown => parseJson(stored, undefined);
    const [old, written] = [parse(), parseJson(next, undefined)];
    // Most writes keep every field, and need no further run of the schema.
    if (unseenFields(old, written, written).length === 0) return;
    return andThen(this.#validate(parse()), (read) => {
      if (read.issues !== undefined) return;
      let checking: MaybePromise<void> = undefined;
      for (const paths of unseenFields(old, read.value, written))
        checking = andThen(checking, () =>
          andThen(this.#validate(deleteFields(parse(), paths)), (without) => {
            if (without.issues !== undefined || differenceOf(read.value, without.value, true) !== null)
              return;
            const message = 'use a schema that keeps unknown fields, such as z.looseObject';
            const why = 'in the store has a field that the schema strips, and that this write would lose';
            throw errorOf(
              'invalid_value',
              key,
              why,
              paths.map((path) => ({ message, path })),
            );
          }),
        );
      return checking;
    });
  }

  /** Throws `invalid_value` if the stored value does not fit. */
  async decode<Item extends WrittenValue>(item: Item): Promise<TypedItem<Output, Item>> {
    const checked = await this.#read(item);
    if (checked.issues === undefined) return withValue(item, checked.value);
    throw unfit(item, checked.issues);
  }

  async decodeOrNull<Item extends WrittenValue>(item: Item | null): Promise<TypedItem<Output, Item> | null> {
    return item === null ? null : await this.decode(item);
  }

  /**
   * Like `decode`, but returns null for a value that was reported to `onInvalid`, or that belongs to the key of a lock.
   */
  async decodeOrSkip<Item extends WrittenValue & { readonly lease?: number }>(
    item: Item,
  ): Promise<TypedItem<Output, Item> | null> {
    const checked = await this.#read(item);
    if (checked.issues === undefined) return withValue(item, checked.value);
    if (isInQueue(item.key.slice(item.key.lastIndexOf('/') + 1), item.lease ?? 0)) return null;
    const { onInvalid } = this.#options;
    if (onInvalid === undefined) throw unfit(item, checked.issues);
    onInvalid(unfit(item, checked.issues));
    return null;
  }

  #read({ text, value }: WrittenValue): MaybePromise<Checked<Output>> {
    if (!isExact(text, value)) return failure('it is not UTF-8');
    try {
      return this.#validate(parseJson(text, undefined));
    } catch (error) {
      if (!isSeaworthyError(error)) return failure(`it is not JSON: ${messageOf(error)}`);
      return this.#readIfNumbersAreUnused(text, failure(error.message));
    }
  }

  /** A rounded number does no harm in a field that the schema strips. The output is then the same without the number. */
  #readIfNumbersAreUnused(text: string, refusal: Checked<Output>): MaybePromise<Checked<Output>> {
    return andThen(this.#validate(parseRounding(text)), (read) =>
      andThen(this.#validate(parseRounding(withoutRoundedNumbers(text))), (without) =>
        read.issues === undefined &&
        without.issues === undefined &&
        differenceOf(read.value, without.value, true) === null
          ? read
          : refusal,
      ),
    );
  }

  /** Returns the JSON of `stored` if parsing and validating that JSON gives `output`, and otherwise the issues. */
  #roundTrip(stored: unknown, output: Output): MaybePromise<Checked<string> & { readonly drifts?: boolean }> {
    let text: string | undefined;
    try {
      text = JSON.stringify(stored);
    } catch (error) {
      return failure(messageOf(error));
    }
    if (text === undefined) return failure(`JSON has no ${typeof stored}`);
    const parsed: unknown = JSON.parse(text);
    const loss = differenceOf(stored, parsed);
    return andThen(this.#validate(parsed), (read) => {
      if (read.issues !== undefined) return loss === null ? read : { issues: [loss] };
      const change = differenceOf(output, read.value, loss === null);
      if (change === null) return { value: text };
      // If the conversion to JSON does not explain the difference, then the schema caused it.
      const drift = differenceOf(output, read.value, true);
      const drifts = drift !== null && describe(drift) !== (loss && describe(loss));
      return { issues: [drifts ? drift : change], drifts };
    });
  }

  /** An error that the schema throws, as a transform may, counts as an issue. */
  #validate(value: unknown): MaybePromise<Checked<Output>> {
    const threw = (error: unknown): Checked<Output> => failure(`the schema threw: ${messageOf(error)}`);
    try {
      const result = this.#options.schema['~standard'].validate(value);
      return 'then' in result ? Promise.resolve(result).then(toChecked, threw) : toChecked(result);
    } catch (error) {
      return threw(error);
    }
  }
}

function withValue<Item extends WrittenValue, Value>(item: Item, value: Value): TypedItem<Value, Item> {
  return asItem({ ...item, value });
}

/** Keeps only message and path: the issues of some libraries hold the whole input. */
function toChecked<Value>(result: Validation<Value>): Checked<Value> {
  if (result.issues === undefined) return { value: result.value };
  const issues = result.issues.map(({ message, path = [] }) => ({
    message,
    path: path.map((step) => (typeof step === 'object' ? step.key : step)),
  }));
  return { issues };
}

function failure(message: string): Checked<never> {
  return { issues: [{ message, path: [] }] };
}

function unfit({ key, keyBytes }: WrittenValue, issues: readonly ValueIssue[]): SeaworthyError {
  return errorOf(
    'invalid_value',
    isExact(key, keyBytes) ? key : keyBytes,
    'in the store does not fit the schema',
    issues,
  );
}

function describe({ message, path }: ValueIssue): string {
  return path.length === 0 ? message : `${path.map(String).join('.')}: ${message}`;
}

/** The number of issues that an error's message lists. The error's `issues` property has all of them. */
const SHOWN_ISSUES = 3;

function errorOf(
  code: 'invalid_argument' | 'invalid_value',
  key: Bytes,
  why: string,
  issues: readonly ValueIssue[],
): SeaworthyError {
  const shown = issues.slice(0, SHOWN_ISSUES).map(describe);
  if (issues.length > SHOWN_ISSUES) shown.push(`and ${issues.length - SHOWN_ISSUES} more`);
  const name = JSON.stringify(key instanceof Uint8Array ? textOf(key) : key);
  return new SeaworthyError(code, `the value of ${name} ${why}: ${shown.join('; ')}`, { key, issues });
}
