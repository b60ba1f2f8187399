import { performance } from 'node:perf_hooks';
import { inspect } from 'node:util';
import { createContext, Script } from 'node:vm';

import { z } from 'zod';

import type { Check, Checker, CheckerResult, ReportedResult } from '../checkers/checker.ts';
import { ISOLATION_FIELDS, violationSchema } from '../checkers/violation-schema.ts';
import { ChaosError, messageOf } from '../../errors.ts';
import type { HistoryEvent } from '../history/event.ts';
import { MAX_TIMER_MS, withDeadline } from '../../util/deadline.ts';
import { formatDuration } from '../../util/temporal.ts';
import type { CheckReport } from './results.ts';

export interface CheckLimits {
  /** How long `finish` may search. Default 120,000. */
  readonly timeLimitMs?: number | undefined;
  /** The deadline of each call of a checker; `finish` gets `timeLimitMs` on top. Default 60,000. */
  readonly callTimeoutMs?: number | undefined;
}

/** Further violations of a checker are counted, but not stored. */
const MAX_VIOLATIONS = 1000;

const checkerResult = z
  .object({
    verdict: z.enum(['valid', 'invalid', 'unknown']),
    violations: z.array(violationSchema).default([]),
    reason: z.string().optional(),
    counts: z.record(z.string(), z.number()).optional(),
    stableLatencies: z.record(z.string(), z.number()).optional().catch(undefined),
    ...ISOLATION_FIELDS,
  })
  .refine(({ verdict, violations }) => verdict === 'invalid' || violations.length === 0, {
    path: ['verdict'],
    message: 'expected "invalid", since there are violations',
  });

/** A script's timeout is the only way to end a function that never returns to the event loop. */
const CALL = new Script('act()');
const SANDBOX = createContext({ act: undefined });

/**
 * Wraps one check by a test's checker. A method fails with `bad_test` if the checker throws, hangs or returns a
 * malformed result, and also if the checker has done so in an earlier call.
 */
export class GuardedCheck {
  readonly #checker: Checker<ReportedResult>;
  readonly #check: Check<ReportedResult>;
  readonly #callTimeoutMs: number;
  readonly #timeLimitMs: number;
  #milliseconds = 0;
  #wasViolated = false;
  #hasRetracted = false;
  #failure: ChaosError | undefined;
  #result: Promise<CheckReport> | undefined;

  constructor(
    checker: Checker<ReportedResult>,
    { timeLimitMs = 120_000, callTimeoutMs = 60_000 }: CheckLimits,
  ) {
    this.#checker = checker;
    this.#callTimeoutMs = callTimeoutMs;
    this.#timeLimitMs = timeLimitMs;
    this.#check = this.#start();
  }

  get hasModel(): boolean {
    return this.#checker.model !== undefined;
  }

  /** A new check by the same checker, for another history. */
  another(): GuardedCheck {
    return new GuardedCheck(this.#checker, {
      timeLimitMs: this.#timeLimitMs,
      callTimeoutMs: this.#callTimeoutMs,
    });
  }

  observe(events: readonly HistoryEvent[]): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#result !== undefined) return;
    const observe: (event: HistoryEvent) => unknown = this.#check.observe.bind(this.#check);
    this.#call('observe()', () => {
      for (const event of events) {
        const returned = observe(event);
        if (!(returned instanceof Promise)) continue;
        returned.catch(() => undefined);
        throw new Error('it must not be asynchronous');
      }
    });
  }

  isViolated(): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#result !== undefined) return this.#wasViolated;
    const answer: unknown = this.#call('isViolated()', () => this.#check.isViolated?.() ?? false);
    if (answer instanceof Promise) answer.catch(() => undefined);
    if (typeof answer !== 'boolean')
      throw this.#mistake(`isViolated() must return true or false, but returned ${show(answer)}`);
    return (this.#wasViolated ||= answer);
  }

  /** The checker is asked once. Further calls give the same report, or the same error. */
  async finish(): Promise<CheckReport> {
    if (this.#failure !== undefined) throw this.#failure;
    return await (this.#result ??= this.#ask());
  }

  /**
   * Whether the checker says that the events so far prove a violation, whatever follows. The checker is asked even if
   * it has already failed or finished.
   */
  hasProof(): boolean {
    try {
      this.#wasViolated ||= this.#call('isViolated()', () => this.#check.isViolated?.()) === true;
    } catch {
      // A checker that throws here has proved nothing.
    }
    return this.#wasViolated && !this.#hasRetracted;
  }

  /** The report of a check that has failed. Only a violation that it had proved still counts. Never rejects. */
  async finishFailed(): Promise<CheckReport> {
    if (!this.hasProof()) return this.undecided('the checker failed');
    return await (this.#result ??= this.#ask()).catch((): CheckReport => ({
      ...this.undecided('the checker found a violation, but failed before it could describe the violation'),
      verdict: 'invalid',
    }));
  }

  /** A report with the verdict `unknown`, for a checker that cannot give a report of its own. */
  undecided(reason: string): CheckReport {
    const { name, model } = this.#checker;
    return { name, ...(model === undefined ? {} : { model }), verdict: 'unknown', violations: [], reason };
  }

  async #ask(): Promise<CheckReport> {
    const timeoutMs = Math.min(this.#timeLimitMs + this.#callTimeoutMs, MAX_TIMER_MS);
    const pending = this.#call('finish()', () => this.#check.finish(), timeoutMs);
    const start = performance.now();
    const returned = await withDeadline(timeoutMs, undefined, async () => await pending).catch(
      (cause: unknown) => {
        throw this.#mistake(`finish() failed: ${messageOf(cause)}`, cause);
      },
    );
    this.#milliseconds += performance.now() - start;
    return this.#report(returned);
  }

  /** Like {@link finish}, for a checker that answers at once, as the built-in ones do. */
  finishNow(): CheckReport {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#report(this.#call('finish()', () => this.#check.finish(), MAX_TIMER_MS));
  }

  #start(): Check<ReportedResult> {
    const check = this.#call<Partial<Check<ReportedResult>> | undefined>('start()', () =>
      this.#checker.start({ timeLimitMs: this.#timeLimitMs }),
    );
    if (typeof check?.observe !== 'function' || typeof check.finish !== 'function')
      throw this.#mistake(`start() must return { observe, finish }, but returned ${show(check)}`);
    return check as Check<ReportedResult>;
  }

  #report(returned: unknown): CheckReport {
    const { violations, ...result } = this.#validate(returned);
    const { name, model } = this.#checker;
    const omitted = violations.length - MAX_VIOLATIONS;
    return {
      name,
      ...(model === undefined ? {} : { model }),
      ...result,
      violations: violations.slice(0, MAX_VIOLATIONS),
      ...(omitted > 0 ? { counts: { ...result.counts, 'violations not listed': omitted } } : {}),
      milliseconds: this.#milliseconds,
    };
  }

  #validate(returned: unknown): CheckerResult {
    const parsed = checkerResult.safeParse(returned);
    if (!parsed.success) {
      const [{ path, message }] = parsed.error.issues as [z.core.$ZodIssue];
      const place = path.length === 0 ? '' : `${path.join('.')}: `;
      throw this.#mistake(`finish() returned ${show(returned)}; ${place}${message}`);
    }
    this.#hasRetracted = this.#wasViolated && parsed.data.verdict !== 'invalid';
    if (this.#hasRetracted)
      throw this.#mistake(`finish() answered ${parsed.data.verdict} after isViolated() had answered true`);
    return parsed.data as CheckerResult;
  }

  #call<Result>(name: string, act: () => Result, timeoutMs = this.#callTimeoutMs): Result {
    const start = performance.now();
    SANDBOX['act'] = act;
    try {
      return CALL.runInContext(SANDBOX, { timeout: Math.ceil(Math.min(timeoutMs, MAX_TIMER_MS)) }) as Result;
    } catch (cause) {
      const isLate = (cause as NodeJS.ErrnoException | undefined)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT';
      const what = isLate
        ? `did not return within ${formatDuration(timeoutMs)}`
        : `failed: ${messageOf(cause)}`;
      throw this.#mistake(`${name} ${what}`, cause);
    } finally {
      SANDBOX['act'] = undefined;
      this.#milliseconds += performance.now() - start;
    }
  }

  #mistake(what: string, cause?: unknown): ChaosError {
    return (this.#failure ??=
      cause instanceof ChaosError && cause.code === 'bad_test'
        ? cause
        : new ChaosError('bad_test', `the checker ${this.#checker.name}: ${what}`, { cause }));
  }
}

function show(value: unknown): string {
  return inspect(value, { depth: 1, breakLength: Infinity, maxArrayLength: 3, maxStringLength: 60 });
}
