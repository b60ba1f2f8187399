'use strict';
// Sets the clocks of one Node.js process from outside. Preloaded with `node --require`; follows the file that
// SEAWORTHY_CLOCK_FILE names, which holds a setting as JSON:
//   { sequence, sinceMs, offsetMs, rate, clocks: 'wall' | 'wall-and-monotonic' }
// where sinceMs is the host's wall time when it was set. The program knows nothing of it. The shim cannot reach native
// code that asks the system for the time; docs/reference/chaos-faults.md lists those clocks. It also misses a context
// that is created from a `Proxy`. Performance entries and the time stamps of events use the real monotonic clock.

const { AsyncResource } = require('node:async_hooks');

const MAX_DELAY_MS = 2 ** 31 - 1;

// The monotonic clock is continuous except for forward jumps. Its value is shownMs + (host time - sinceMs) * rate.
const HOST_STATE = {
  setting: { sequence: 0, sinceMs: 0, offsetMs: 0, rate: 1, clocks: 'wall' },
  mono: { shownMs: 0, sinceMs: 0, rate: 1, askedMs: 0 },
};
const POLL_MS = 20;

/** Clocks and timers that deviate from those of `host` according to the last setting. */
function createClocks(host, { setting, mono } = HOST_STATE) {
  const live = new Set();

  const wallOffsetAt = (now) => setting.offsetMs + (setting.rate - 1) * (now - setting.sinceMs);
  const wallNow = () => {
    const now = host.wallNow();
    return now + wallOffsetAt(now);
  };
  const monotonicNow = () => mono.shownMs + (host.monotonicNow() - mono.sinceMs) * mono.rate;

  function apply(next) {
    if (next.sequence === setting.sequence) return;
    const both = next.clocks === 'wall-and-monotonic';
    const askedMs = both ? next.offsetMs : 0;
    // A monotonic clock never goes backwards, so a smaller offset than before causes no jump.
    const jumpMs = Math.max(0, askedMs - mono.askedMs);
    const shownMs = monotonicNow() + jumpMs;
    mono = { shownMs, sinceMs: host.monotonicNow(), rate: both ? next.rate : 1, askedMs };
    setting = next;
    for (const timer of live) timer.arm();
  }

  /** The return value of setTimeout and setInterval, with the methods of Node.js' Timeout. */
  class Timer {
    constructor(run, delayMs, repeats) {
      const whole = Number(delayMs);
      this.delayMs = whole >= 1 && whole <= MAX_DELAY_MS ? Math.trunc(whole) : 1;
      this.run = run;
      this.repeats = repeats;
      this.referenced = true;
      this.inner = undefined;
      this.refresh();
    }

    arm() {
      if (this.inner !== undefined) host.clearTimeout(this.inner);
      const hostMs = Math.max(1, Math.ceil((this.dueMs - monotonicNow()) / mono.rate));
      // A new setting rearms every timer, from the async context of whichever request noticed the setting. Restore the
      // timer's own context here.
      this.inner = this.context.runInAsyncScope(() =>
        host.setTimeout(() => this.fire(), Math.min(hostMs, MAX_DELAY_MS)),
      );
      if (!this.referenced) this.inner.unref?.();
    }

    fire() {
      // Half a millisecond of grace: host timers may fire that much early.
      if (monotonicNow() < this.dueMs - 0.5) return this.arm();
      this.inner = undefined;
      if (!this.repeats) live.delete(this);
      this.firing = true;
      try {
        this.run();
      } finally {
        this.firing = false;
        if (this.repeats && live.has(this)) this.refresh();
      }
    }

    refresh() {
      // As in Node.js, a timer adopts the async context of the code that restarts it only if the timer had already
      // ended.
      if (!live.has(this) && !this.firing) this.context = new AsyncResource('Timeout');
      this.dueMs = monotonicNow() + this.delayMs;
      live.add(this);
      this.arm();
      return this;
    }

    close() {
      if (this.inner !== undefined) host.clearTimeout(this.inner);
      this.inner = undefined;
      live.delete(this);
      return this;
    }

    ref() {
      this.referenced = true;
      this.inner?.ref?.();
      return this;
    }

    unref() {
      this.referenced = false;
      this.inner?.unref?.();
      return this;
    }

    hasRef() {
      return this.referenced;
    }

    [Symbol.toPrimitive]() {
      this.id ??= ids.register(this);
      return this.id;
    }

    [Symbol.dispose ?? Symbol.for('nodejs.dispose')]() {
      this.close();
    }
  }

  const ids = {
    next: 1,
    timers: new Map(),
    register(timer) {
      // Start high, so that these ids cannot collide with the ids of timers that were created before the shim was
      // installed.
      const id = 2 ** 40 + this.next++;
      this.timers.set(id, new WeakRef(timer));
      return id;
    },
  };

  function start(run, delayMs, args, repeats) {
    if (typeof run !== 'function') {
      const error = new TypeError(`The "callback" argument must be of type function. Received ${typeof run}`);
      error.code = 'ERR_INVALID_ARG_TYPE';
      throw error;
    }
    return new Timer(args.length === 0 ? run : () => run(...args), delayMs, repeats);
  }

  function clear(timer) {
    const found =
      typeof timer === 'number' || typeof timer === 'string' ? ids.timers.get(Number(timer))?.deref() : timer;
    if (found instanceof Timer) {
      if (found.id !== undefined) ids.timers.delete(found.id);
      found.close();
    } else host.clearTimeout(timer);
  }

  return {
    wallNow,
    wallOffsetAt,
    monotonicNow,
    apply,
    state: () => ({ setting, mono }),
    setTimeout: (run, delayMs, ...args) => start(run, delayMs, args, false),
    setInterval: (run, delayMs, ...args) => start(run, delayMs, args, true),
    clear,
  };
}

/** The globals through which JavaScript reads the wall clock. Each context of `node:vm` has its own. */
const WALL_CLOCKS = { Date: replaceDate, Temporal: replaceTemporal, Intl: replaceIntl };

/**
 * Makes `replacement` a function of the same realm as `real`. Otherwise code in a `vm` context could reach its host's
 * `Function` constructor through it.
 */
function inRealmOf(real, replacement) {
  return Object.setPrototypeOf(replacement, Object.getPrototypeOf(real));
}

function replaceDate(realm, clocks) {
  const RealDate = realm.Date;
  function Date(...args) {
    if (new.target === undefined) return new RealDate(clocks.wallNow()).toString();
    const target = new.target === Date ? RealDate : new.target;
    return Reflect.construct(RealDate, args.length === 0 ? [clocks.wallNow()] : args, target);
  }
  const now = () => Math.floor(clocks.wallNow());
  Object.defineProperties(inRealmOf(RealDate, Date), Object.getOwnPropertyDescriptors(RealDate));
  Date.now = inRealmOf(RealDate, now);
  Object.defineProperty(RealDate.prototype, 'constructor', {
    value: Date,
    writable: true,
    configurable: true,
  });
  Reflect.defineProperty(realm, 'Date', { value: Date, writable: true, configurable: true });
}

function replaceTemporal({ Temporal: { Now, Instant } }, clocks) {
  const realInstant = Now.instant;
  // Add the offset to the real instant, to keep the sub-millisecond digits that programs use to order their events.
  const instant = () => {
    const real = realInstant();
    const offsetMs = clocks.wallOffsetAt(
      real.epochMilliseconds + Number(real.epochNanoseconds % 1_000_000n) / 1e6,
    );
    return new Instant(real.epochNanoseconds + BigInt(Math.round(offsetMs * 1e6)));
  };
  const zonedDateTimeISO = (zone = Now.timeZoneId()) => instant().toZonedDateTimeISO(zone);
  const methods = {
    instant,
    zonedDateTimeISO,
    plainDateTimeISO: (zone) => zonedDateTimeISO(zone).toPlainDateTime(),
    plainDateISO: (zone) => zonedDateTimeISO(zone).toPlainDate(),
    plainTimeISO: (zone) => zonedDateTimeISO(zone).toPlainTime(),
  };
  for (const [name, method] of Object.entries(methods)) Now[name] = inRealmOf(realInstant, method);
}

function replaceIntl({ Intl }, clocks) {
  const { prototype } = Intl.DateTimeFormat;
  const { format, formatToParts } = Object.getOwnPropertyDescriptors(prototype);
  // The getter must return the same function each time.
  const formats = new WeakMap();
  const methods = {
    format() {
      const real = format.get.call(this);
      if (!formats.has(real))
        formats.set(
          real,
          inRealmOf(real, (date = clocks.wallNow()) => real(date)),
        );
      return formats.get(real);
    },
    formatToParts(date = clocks.wallNow()) {
      return formatToParts.value.call(this, date);
    },
  };
  Object.defineProperty(prototype, 'format', { get: inRealmOf(format.get, methods.format) });
  prototype.formatToParts = inRealmOf(format.get, methods.formatToParts);
}

/** The first 48 bits of a UUID of version 7 are the wall time (RFC 9562, 5.7). */
function installInUuids(clocks) {
  if (process.versions.openssl === undefined) return;
  const crypto = require('node:crypto');
  const { randomUUIDv7 } = crypto;
  if (randomUUIDv7 === undefined) return;
  crypto.randomUUIDv7 = (options) => {
    const time = Math.floor(clocks.wallNow()).toString(16).padStart(12, '0');
    return `${time.slice(0, 8)}-${time.slice(8)}${randomUUIDv7(options).slice(13)}`;
  };
}

/**
 * Replaces the wall clock in this context and in every `vm` context that is created later. Globals that the program
 * passes to a context are left unchanged.
 */
function installWall(clocks) {
  const vm = require('node:vm');
  const { isProxy } = require('node:util').types;
  const { createContext } = vm;
  const { runInContext } = vm.Script.prototype;
  const entered = new WeakSet();
  const replace = (realm, given = {}, read = (name) => realm[name]) => {
    for (const [name, replaceOne] of Object.entries(WALL_CLOCKS))
      if (!(name in given) && read(name) !== undefined) replaceOne(realm, clocks);
  };
  const enter = (context) => {
    // A context that is a Proxy is left alone, because it controls its own globals and its traps may throw.
    if (entered.has(context) || isProxy(context)) return context;
    const inside = (code) => runInContext.call(new vm.Script(code), context);
    const realm = inside('this');
    entered.add(context);
    // V8 creates `Temporal` on first use, in the realm of the code that uses it. If the first use came from here, the
    // context would get the host's `Temporal`, whose clock already has the offset.
    replace(realm, realm === context ? {} : context, (name) => inside(`this.${name}`));
    return context;
  };
  replace(globalThis);
  installInUuids(clocks);
  vm.createContext = (...args) => enter(createContext(...args));
  // `runInNewContext` creates its context without calling the exported `createContext`, so this method is hooked as
  // well.
  vm.Script.prototype.runInContext = function (context, options) {
    return runInContext.call(this, enter(context), options);
  };
}

/**
 * Makes each worker thread inherit the clocks of its parent, even if the worker has its own environment variables.
 * `shim` is the module that the worker must load.
 */
function installInWorkers(threads, shim, inheritance) {
  const name = require('node:path').basename(shim);
  threads.Worker = new Proxy(threads.Worker, {
    construct(Worker, [file, options], target) {
      threads.setEnvironmentData(shim, inheritance());
      const env = options?.env;
      // Leave NODE_OPTIONS unchanged if it already loads the shim. Node.js refuses process-wide options in a worker's
      // NODE_OPTIONS unless they equal the options of its parent.
      if (typeof env !== 'object' || env === null || String(env.NODE_OPTIONS).includes(name))
        return Reflect.construct(Worker, [file, options], target);
      const NODE_OPTIONS = `--require ${JSON.stringify(shim)} ${env.NODE_OPTIONS ?? ''}`;
      return Reflect.construct(Worker, [file, { ...options, env: { ...env, NODE_OPTIONS } }], target);
    },
  });
}

/** Replaces the monotonic clock and the timers. `origin`: what both clocks showed at the start of the process. */
function installMonotonic(clocks, origin, host) {
  const define = (object, name, value) =>
    Object.defineProperty(object, name, { value, writable: true, configurable: true, enumerable: true });
  define(globalThis.performance, 'timeOrigin', origin.wallMs);
  define(globalThis.performance, 'now', () => clocks.monotonicNow() - origin.monotonicMs);
  const os = require('node:os');
  const { uptime } = os;
  os.uptime = () => uptime() + Math.round((clocks.monotonicNow() - host.monotonicNow()) / 10) / 100;
  const nanoseconds = () => BigInt(Math.round(clocks.monotonicNow() * 1e6));
  const hrtime = (previous) => {
    const now = nanoseconds();
    const [seconds, rest] = [Number(now / 1_000_000_000n), Number(now % 1_000_000_000n)];
    if (previous === undefined) return [seconds, rest];
    const difference = rest - previous[1];
    return difference < 0
      ? [seconds - previous[0] - 1, difference + 1e9]
      : [seconds - previous[0], difference];
  };
  hrtime.bigint = nanoseconds;
  process.hrtime = hrtime;
  process.uptime = () => globalThis.performance.now() / 1000;

  const timers = require('node:timers');
  const { promisify } = require('node:util');
  const later = require('node:timers/promises');
  const setTimeout = (run, delayMs, ...args) => clocks.setTimeout(run, delayMs, ...args);
  const setInterval = (run, delayMs, ...args) => clocks.setInterval(run, delayMs, ...args);
  const delay = (delayMs, value, options) => sleep(clocks, delayMs, value, options);
  Object.defineProperty(setTimeout, promisify.custom, { value: delay });
  const patch = { setTimeout, setInterval, clearTimeout: clocks.clear, clearInterval: clocks.clear };
  Object.assign(globalThis, patch);
  Object.assign(timers, patch);
  later.setTimeout = delay;
  later.setInterval = (delayMs, value, options) => ticks(clocks, delayMs, value, options);
  if (later.scheduler !== undefined) {
    define(later.scheduler, 'wait', (delayMs, options) => delay(delayMs, undefined, options));
  }
  globalThis.AbortSignal.timeout = (delayMs) => {
    const controller = new globalThis.AbortController();
    const reason = () =>
      new globalThis.DOMException('The operation was aborted due to timeout', 'TimeoutError');
    clocks.setTimeout(() => controller.abort(reason()), delayMs).unref();
    return controller.signal;
  };
}

function sleep(clocks, delayMs, value, { signal, ref = true } = {}) {
  return new Promise((resolve, reject) => {
    const aborted = () => {
      clocks.clear(timer);
      const error = new Error('The operation was aborted', { cause: signal.reason });
      reject(Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' }));
    };
    const timer = clocks.setTimeout(() => {
      signal?.removeEventListener('abort', aborted);
      resolve(value);
    }, delayMs);
    if (!ref) timer.unref();
    if (signal?.aborted) aborted();
    else signal?.addEventListener('abort', aborted, { once: true });
  });
}

async function* ticks(clocks, delayMs, value, options) {
  for (;;) yield await sleep(clocks, delayMs, value, options);
}

/**
 * Returns a version of `clocks` that follows the settings in the file. A half-written setting is read again at the next
 * poll. `witness` is called with the text of each setting. This proves that the setting was applied, for a node whose
 * `status` reports no clock.
 */
function follow(path, clocks, host, witness) {
  const { readFileSync } = require('node:fs');
  let last, readAtMs;
  const read = () => {
    readAtMs = host.wallNow();
    try {
      const text = readFileSync(path, 'utf8');
      if (text === last) return;
      clocks.apply(JSON.parse(text));
      last = text;
      witness(text);
    } catch {
      // The file is missing or half-written, or its folder is read-only.
    }
  };
  read();
  host.setInterval(read, POLL_MS).unref();
  // Also poll when a clock is read, because no timer fires in a thread that is computing or is blocked in
  // `Atomics.wait`.
  const current = (clock) => (argument) => {
    if (host.wallNow() - readAtMs > 2 * POLL_MS) read();
    return clock(argument);
  };
  return {
    ...clocks,
    wallNow: current(clocks.wallNow),
    wallOffsetAt: current(clocks.wallOffsetAt),
    monotonicNow: current(clocks.monotonicNow),
  };
}

/** The clocks and timers of Node.js. Call it before they are replaced. */
function realHost() {
  const { Date, setTimeout, clearTimeout, setInterval } = globalThis;
  const hrtime = process.hrtime.bigint;
  return {
    wallNow: () => Date.now(),
    monotonicNow: () => Number(hrtime()) / 1e6,
    setTimeout,
    clearTimeout,
    setInterval,
  };
}

const threads = require('node:worker_threads');
const parent = threads.getEnvironmentData(module.filename);
const path = parent?.path ?? process.env.SEAWORTHY_CLOCK_FILE;
if (path !== undefined && path !== '') {
  const { renameSync, writeFileSync } = require('node:fs');
  const { performance } = globalThis;
  const host = realHost();
  const draft = `${path}.${process.pid}.${threads.threadId}`;
  const clocks = follow(path, createClocks(host, parent?.state), host, (text) => {
    writeFileSync(draft, text);
    renameSync(draft, `${path}.taken`);
  });
  const origin = parent?.origin ?? {
    wallMs: performance.timeOrigin + clocks.wallOffsetAt(host.wallNow()),
    monotonicMs: clocks.monotonicNow() - performance.now(),
  };
  installWall(clocks);
  installMonotonic(clocks, origin, host);
  installInWorkers(threads, module.filename, () => ({ path, origin, state: clocks.state() }));
  require('node:module').syncBuiltinESMExports();
}

module.exports = { createClocks, follow, installInWorkers, installWall, realHost };
