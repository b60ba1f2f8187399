// Judges the records of Antithesis' SDKs. An SDK writes a record when an assertion first holds and when it first fails.
// Where it can, it also lists all assertions at the start, in records whose `hit` is false.
import { z } from 'zod';

import { quote } from '../../util/quote.ts';
import type { Line } from '../environment/logs/line-reader.ts';
import type { SdkListener } from '../environment/logs/sdk-output.ts';
import type { AssertionCoverage } from '../history/run-notes.ts';
import { FirstFailures, type FailedAssertion } from './findings.ts';

/** A program may put values into its messages, so that there is no end of assertions. */
const MOST_TRACKED = 10_000;
/** The Go SDK fails this assertion of its own in every program that was built without cgo. */
const GO_BUILD_ADVICE = 'Go application under test compiled with CGO enabled';

/** Python writes these numbers although JSON has none. Strings are matched too, so that they stay as they are. */
const NON_FINITE = /("(?:\\.|[^"\\])*")|-?Infinity|NaN/g;

/** Python's SDK writes the condition as the program gave it, and an empty list or dictionary is false there. */
function isTrue(condition: unknown): boolean {
  return typeof condition === 'object' ? Object.keys(condition ?? {}).length > 0 : Boolean(condition);
}

const assertionSchema = z.object({
  // `unreachable` is of the type `reachability`, and `alwaysOrUnreachable` of the type `always`. Neither must be hit.
  assert_type: z.enum(['always', 'sometimes', 'reachability']),
  must_hit: z.boolean(),
  hit: z.boolean(),
  condition: z.unknown().transform(isTrue),
  message: z.string(),
  location: z
    .object({ file: z.string().min(1), begin_line: z.number() })
    .optional()
    .catch(undefined),
  details: z.unknown().optional(),
});

/** The other records are about the SDK's version, the life cycle, guidance for the fuzzer, or the user's own events. */
const recordSchema = z.object({ antithesis_assert: assertionSchema.optional() });

type Assertion = z.infer<typeof assertionSchema>;

export class SdkAssertions implements SdkListener {
  readonly #failures: FirstFailures;
  /** By the sentence that says that an assertion was not met: whether it was. */
  readonly #goals = new Map<string, boolean>();
  readonly #losses = new Map<string, string>();
  #hasAssertions = false;

  constructor(onFailure: (failure: FailedAssertion) => void) {
    this.#failures = new FirstFailures(onFailure);
  }

  /** Undefined if there is nothing to say, as for a program without an SDK. */
  get coverage(): AssertionCoverage | undefined {
    if (!this.#hasAssertions && this.#losses.size + this.#goals.size === 0) return undefined;
    const unmet = [...this.#goals].flatMap(([sentence, isMet]) => (isMet ? [] : sentence));
    const losses = [...this.#losses].map(([node, why]) => `assertions of ${node} may be lost (${why})`);
    return { met: this.#goals.size - unmet.length, unmet, losses };
  }

  onLine(node: string, { text, kind }: Line): void {
    if (text.trim() === '') return;
    if (kind === 'piece') return this.onLoss(node, 'a record is longer than a mebibyte');
    let json: unknown;
    try {
      json = JSON.parse(text.replaceAll(NON_FINITE, (found, string?: string) => string ?? `"${found}"`));
    } catch {
      // A kill that tears the last record might as well have come just before it.
      if (kind === 'open') return;
      return this.onLoss(
        node,
        `the record ${quote(text)} is damaged; processes that start together need an SDK that appends`,
      );
    }
    const { data, success } = recordSchema.safeParse(json);
    if (!success) this.onLoss(node, `the format of ${quote(text)} is unknown`);
    else if (data.antithesis_assert !== undefined) this.#judge(node, data.antithesis_assert);
  }

  onLoss(node: string, why: string): void {
    this.#losses.getOrInsert(node, why);
  }

  onUnavailable(why: string): void {
    this.#goals.set(`any assertions of Antithesis' SDKs, because ${why}`, false);
  }

  #judge(node: string, assertion: Assertion): void {
    const { assert_type: type, must_hit: mustHit, hit, condition, message } = assertion;
    if (message === GO_BUILD_ADVICE) return;
    this.#hasAssertions = true;
    const name = quote(message);
    if (hit && type === 'always' && !condition)
      this.#fail(node, name, `failed the assertion ${name}`, assertion);
    if (hit && type === 'reachability' && !mustHit)
      this.#fail(node, name, `reached the unreachable ${name}`, assertion);
    if (!mustHit && type !== 'sometimes') return;
    const goal = `the assertion ${name} ${type === 'sometimes' ? 'never held' : 'was never reached'}`;
    const wasMet = this.#goals.get(goal);
    if (wasMet === true || (wasMet === undefined && this.#goals.size >= MOST_TRACKED)) return;
    this.#goals.set(goal, hit && (condition || type !== 'sometimes'));
  }

  #fail(node: string, name: string, what: string, { location, details }: Assertion): void {
    this.#failures.add(node, name, () => {
      const where = location === undefined ? '' : ` in ${quote(`${location.file}:${location.begin_line}`)}`;
      const values = JSON.stringify(details ?? {});
      return { description: `${node} ${what}${where}${values === '{}' ? '' : ` with ${quote(values)}`}` };
    });
  }
}
