import { syncBuiltinESMExports } from 'node:module';

import { EPOCH_MS, isLocalDate, listSources, type Source, type SourceKind } from './sources.ts';
import { callingLine } from './user-line.ts';
import { toggleWatchdog } from './watchdog.ts';

type Callable = (...args: unknown[]) => unknown;

export interface GuardsOptions {
  /** If false, no platform function is replaced. */
  readonly isEnabled: boolean;
  readonly nowMs: () => number;
  readonly violate: (property: string, message: string) => void;
}

const IN_MACHINE: Readonly<Record<SourceKind, string>> = {
  clock: 'every member reads a different time. Use context.time, or put the time into the command',
  chance:
    'every member draws a different value. Draw it before proposing and put it into the command, or use context.index',
  timer:
    'a timer fires at a different position of the log on every member. Keep a deadline in the state, and propose a command when it is due',
  zone: 'the result depends on the time zone or locale of the computer. Use the UTC methods, or specify both the time zone and the locale',
  locale: 'the result depends on the locale of the computer. Name a locale, or compare with < and >',
};

const IN_WORKLOAD: Readonly<Partial<Record<SourceKind, string>>> = {
  chance: 'the run could not be replayed. Use the `random` that the workload is given',
  timer:
    'real time does not pass in a simulation. Use the `sleep` that the workload is given, or the option timeoutMs',
};

/**
 * Replaces the platform's clocks, randomness, timers, time zone and locale while only the simulation is running on the
 * thread. A state machine that uses any of these is reported. A workload may read the clocks and gets virtual time, but
 * is reported if it uses randomness or timers.
 */
export class Guards {
  /**
   * Set while an asynchronous `snapshot()` or `restore()` is running. These methods may use timers, and may choose
   * random file names.
   */
  isExempt = false;
  readonly #options: GuardsOptions;
  /** The name of the state machine method that is currently running, or null. */
  #method: string | null = null;
  #removals: (() => void)[] | null = null;
  /**
   * Functions that put back the mocks which a test had installed in Node's modules. The mocks are taken out in the
   * meantime, so that they do not leak into the modules' named exports.
   */
  #mocks: (() => void)[] = [];

  constructor(options: GuardsOptions) {
    this.#options = options;
  }

  /** False while code outside the simulation may run. */
  get isInstalled(): boolean {
    return this.#removals !== null;
  }

  /** Calls `run`, and blames any use of a guarded function during that call on the named state machine method. */
  inMachine<Value>(method: string, run: () => Value): Value {
    const outer = this.#method;
    this.#method = method;
    try {
      return run();
    } finally {
      this.#method = outer;
    }
  }

  /** Sets {@link isExempt} for the synchronous part of `run`. */
  exempt<Value>(run: () => Value): Value {
    const [method, isExempt] = [this.#method, this.isExempt];
    [this.#method, this.isExempt] = [null, true];
    try {
      return run();
    } finally {
      [this.#method, this.isExempt] = [method, isExempt];
    }
  }

  install(): void {
    if (this.#removals !== null) return;
    toggleWatchdog();
    this.#removals = [];
    if (!this.#options.isEnabled) return;
    for (const source of listSources()) this.#guard(source);
    this.#replace(globalThis, 'Date', this.#guardedDate());
    syncBuiltinESMExports();
  }

  remove(): void {
    const removals = this.#removals;
    if (removals === null) return;
    toggleWatchdog();
    this.#removals = null;
    if (removals.length === 0) return;
    for (const removal of removals.reverse()) removal();
    syncBuiltinESMExports();
    for (const restore of this.#mocks.splice(0)) restore();
  }

  #guard(source: Source): void {
    const { owner, key, exports } = source;
    const original = Reflect.get(owner, key) as Callable;
    const exported = exports === undefined ? original : (Reflect.get(exports, key) as Callable);
    if (exported !== original) {
      this.#mocks.push(() => Reflect.set(owner, key, original));
      Reflect.set(owner, key, exported);
    }
    const guarded = new Proxy(exported, {
      apply: (target, self, args: unknown[]) =>
        this.#isVirtual(source, args)
          ? source.at?.(this.#options.nowMs(), args)
          : Reflect.apply(target, self, args),
      construct: (target, args: unknown[], derived) => {
        this.#isVirtual(source, args);
        return Reflect.construct(target, args, derived) as object;
      },
    });
    this.#replace(owner, key, guarded);
  }

  #guardedDate(): DateConstructor {
    const real = Date;
    const read = (name: string): number =>
      this.#isVirtual({ name, kind: 'clock' }, [])
        ? EPOCH_MS + Math.floor(this.#options.nowMs())
        : real.now();
    const now = (): number => read('Date.now()');
    const parse = (text: string): number => {
      this.#isVirtual({ name: 'Date.parse() without an offset', kind: 'zone', applies: isLocalDate }, [text]);
      return real.parse(text);
    };
    return new Proxy(real, {
      get: (target, key) =>
        key === 'now' ? now : key === 'parse' ? parse : (Reflect.get(target, key) as unknown),
      apply: () => new real(read('Date()')).toString(),
      construct: (target, args: unknown[], derived) => {
        this.#isVirtual({ name: 'new Date() with a local time', kind: 'zone', applies: isLocalDate }, args);
        return Reflect.construct(target, args.length === 0 ? [read('new Date()')] : args, derived) as object;
      },
    });
  }

  /**
   * Reports the use of a guarded function if that use is a mistake. Returns whether the caller should get virtual time.
   */
  #isVirtual(
    { name, kind, applies }: Pick<Source, 'name' | 'kind' | 'applies'>,
    args: readonly unknown[],
  ): boolean {
    const method = this.#method;
    if (method === null && this.isExempt) return false;
    const reason = method === null ? IN_WORKLOAD[kind] : IN_MACHINE[kind];
    if (!this.isInstalled || (reason === undefined && kind !== 'clock') || applies?.(args) === false)
      return false;
    const line = callingLine();
    if (line === null) return false;
    if (reason === undefined) return true;
    const message = `${method === null ? 'The workload' : `The state machine's ${method}`} calls ${name} at ${line}: ${reason}.`;
    this.#options.violate(method === null ? 'workload' : 'nondeterminism', message);
    // A real timer would outlive the simulation.
    if (kind === 'timer') throw new Error(message);
    return kind === 'clock';
  }

  #replace(owner: object, key: string, value: unknown): void {
    const before = Object.getOwnPropertyDescriptor(owner, key);
    const enumerable = before?.enumerable ?? false;
    if (!Reflect.defineProperty(owner, key, { value, enumerable, configurable: true, writable: true }))
      return;
    this.#removals?.push(() =>
      before === undefined ? Reflect.deleteProperty(owner, key) : Reflect.defineProperty(owner, key, before),
    );
  }
}
