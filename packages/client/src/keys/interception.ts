import { formatMs, isError, messageOf, SeaworthyError } from '../errors.ts';
import { MAX_TIMER_MS, type CallOptions, type Settings } from '../options.ts';
import { callAborted } from '../system/timeouts.ts';
import { warn } from '../system/warn.ts';
import { onAbort } from '../util/abort.ts';
import { InterceptorChain } from '../util/interceptor-chain.ts';
import type { Action, Transaction } from '../wire/index.ts';

/** Preserves a byte order mark, as the decoder for the keys in results does. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Runs the calls of one client through its interceptors. A client without interceptors has no instance of this class.
 */
export class Interception {
  readonly #settings: Settings;
  readonly #end: AbortSignal;
  #hasWarned = false;

  /** `end` is aborted when the client is closed. */
  constructor(settings: Settings, end: AbortSignal) {
    this.#settings = settings;
    this.#end = end;
  }

  /**
   * Runs the interceptors and, if they let the call proceed, calls `begin` and returns its outcome. `begin` receives
   * the milliseconds that the interceptors took.
   */
  async run<Result>(
    name: string,
    keys: readonly Uint8Array[],
    options: CallOptions | undefined,
    begin: (waitedMs: number) => Promise<Result>,
  ): Promise<Result> {
    const { interceptors, ports } = this.#settings;
    const beganAt = ports.clock.monotonicNow();
    const chain = new InterceptorChain<Result>({
      proceed: () => begin(ports.clock.monotonicNow() - beganAt),
      refuse: (message) => new SeaworthyError('refused', message),
      fail: (cause) => new SeaworthyError('refused', `an interceptor failed: ${textOf(cause)}`, { cause }),
      onLateError: (error) => this.#warnOnce(name, error),
    });
    const texts = Object.freeze(keys.map((key) => decoder.decode(key)));
    const cancels = this.#limit(chain, options);
    const returned = chain.run(interceptors, Object.freeze({ name, keys: texts, refuse: chain.refuse }));
    await new Promise<void>((deliver) => {
      const end = (): void => {
        for (const cancel of cancels) cancel();
        deliver();
      };
      returned.then(end, end);
      // The interceptors get the rest of this task to note the outcome. Waiting for their I/O could keep a lock from the
      // caller that holds it.
      const deliverSoon = (): void => void cancels.push(ports.clock.schedule(0, deliver));
      chain.outcome.then(deliverSoon, deliverSoon);
    });
    return await chain.outcome;
  }

  /** An interceptor that hangs must not outlast the call's timeout, its signal or the client. */
  #limit<Result>(chain: InterceptorChain<Result>, options: CallOptions | undefined): (() => void)[] {
    const cancels: (() => void)[] = [];
    const abandonAt = (signal: AbortSignal, errorOf: () => Error): void => {
      if (signal.aborted) void Promise.resolve().then(() => chain.abandon(errorOf));
      else cancels.push(onAbort(signal, () => chain.abandon(errorOf)));
    };
    abandonAt(this.#end, () => new SeaworthyError('closed', 'the client is closed'));
    // The call itself reports invalid options.
    const { signal, timeoutMs: given } = options ?? {};
    if (typeof signal?.addEventListener === 'function') abandonAt(signal, () => callAborted(signal));
    const timeoutMs = typeof given === 'number' && given > 0 ? given : this.#settings.timeoutMs;
    const tooLate = (): Error =>
      new SeaworthyError('timeout', `an interceptor did not call next() within ${formatMs(timeoutMs)}`);
    if (timeoutMs <= MAX_TIMER_MS)
      cancels.push(this.#settings.ports.clock.schedule(timeoutMs, () => chain.abandon(tooLate)));
    return cancels;
  }

  #warnOnce(name: string, error: unknown): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    warn(
      'SEAWORTHY_INTERCEPTOR',
      `an interceptor threw too late to affect a call of ${name}: ${textOf(error)}`,
    );
  }
}

/** The keys of the conditions and of both branches, at any depth. */
export function keysOfTransaction(transaction: Transaction): Uint8Array[] {
  const actions = [...transaction.then, ...transaction.else];
  return [...transaction.if.map(({ range }) => range.key), ...actions.flatMap(keysOfAction)];
}

function keysOfAction(action: Action): Uint8Array[] {
  if (action.do === 'choose') return keysOfTransaction(action);
  if ('range' in action) return [action.range.key];
  return 'key' in action ? [action.key] : [];
}

/** Not every object can be converted to a string. */
function textOf(thrown: unknown): string {
  return isError(thrown) || typeof thrown !== 'object' ? messageOf(thrown) : 'it threw an object';
}
