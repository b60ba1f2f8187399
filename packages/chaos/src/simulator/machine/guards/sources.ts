import crypto, * as cryptoExports from 'node:crypto';
import timers, * as timersExports from 'node:timers';
import promisedTimers, * as promisedTimersExports from 'node:timers/promises';

export type SourceKind = 'clock' | 'chance' | 'timer' | 'zone' | 'locale';

/** A function of the platform whose result differs between computers, or between runs. */
export interface Source {
  readonly owner: object;
  readonly key: string;
  /** The function's name, as a program would write it. */
  readonly name: string;
  readonly kind: SourceKind;
  /** The ES module that also exposes the function as a named export. */
  readonly exports?: object;
  /** Whether a call with these arguments depends on the computer. Default: every call does. */
  readonly applies?: (args: readonly unknown[]) => boolean;
  /** For a clock: the value that it returns at a given virtual time. */
  readonly at?: (nowMs: number, args: readonly unknown[]) => unknown;
}

/** What the wall clocks of a simulation show at its start. */
export const EPOCH_MS = 1_800_000_000_000;

const UNITS = ['FullYear', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds'];
const LOCAL_TIME = [
  ...UNITS.filter((unit) => unit !== 'Seconds').flatMap((unit) => [`get${unit}`, `set${unit}`]),
  ...['getDay', 'getTimezoneOffset', 'toString', 'toDateString', 'toTimeString'],
];
const ISO_DATE = /^(\d{4}|[+-]\d{6})(-\d\d){0,2}$/;
const HAS_ZONE = /\d:\d\d.*[+-]\d\d|(?<![a-z])(Z|GMT|UTC?|[ECMP][SD]T)(?![a-z])/i;
/** The original `Date.parse`, saved before the guards replace it. */
const parseDate = Date.parse;
const TIMERS = ['setTimeout', 'setInterval', 'setImmediate'];
const RANDOM = ['randomBytes', 'randomUUID', 'randomInt', 'randomFill', 'randomFillSync'];

function group(
  owner: object,
  prefix: string,
  keys: readonly string[],
  rest: Omit<Source, 'owner' | 'key' | 'name'>,
): Source[] {
  return keys.map((key) => ({ owner, key, name: `${prefix}${key}()`, ...rest }));
}

function lacksLocale(position: number): Pick<Source, 'kind' | 'applies'> {
  return { kind: 'locale', applies: (args) => args[position] === undefined };
}

function lacksZone([locale, options]: readonly unknown[]): boolean {
  return locale === undefined || (options as Intl.DateTimeFormatOptions | undefined)?.timeZone === undefined;
}

function hrtimeAt(nowMs: number, [since]: readonly unknown[]): [number, number] {
  const [seconds = 0, nanoseconds = 0] = (since ?? []) as number[];
  const passed = Math.round(nowMs * 1e6) - seconds * 1e9 - nanoseconds;
  return [Math.floor(passed / 1e9), passed % 1e9];
}

/**
 * Lists the functions to guard. The list is built afresh each time, because fake timers replace some of the objects
 * that own these functions. `Date` itself is not in the list.
 */
export function listSources(): readonly Source[] {
  return [
    ...group(performance, 'performance.', ['now'], { kind: 'clock', at: (nowMs) => nowMs }),
    ...group(process.hrtime, 'process.hrtime.', ['bigint'], {
      kind: 'clock',
      at: (nowMs) => BigInt(Math.round(nowMs * 1e6)),
    }),
    ...group(process, 'process.', ['hrtime'], { kind: 'clock', at: hrtimeAt }),
    ...group(process, 'process.', ['uptime'], { kind: 'clock', at: (nowMs) => nowMs / 1_000 }),
    ...group(Math, 'Math.', ['random'], { kind: 'chance' }),
    ...group(crypto, 'crypto.', RANDOM, { kind: 'chance', exports: cryptoExports }),
    ...group(crypto.webcrypto, 'crypto.', ['getRandomValues', 'randomUUID'], { kind: 'chance' }),
    ...group(globalThis, '', TIMERS, { kind: 'timer' }),
    ...group(timers, '', TIMERS, { kind: 'timer', exports: timersExports }),
    ...group(promisedTimers, '', TIMERS, { kind: 'timer', exports: promisedTimersExports }),
    ...group(AbortSignal, 'AbortSignal.', ['timeout'], { kind: 'timer' }),
    ...group(Date.prototype, 'date.', LOCAL_TIME, { kind: 'zone' }),
    ...group(Date.prototype, 'date.', ['toLocaleString', 'toLocaleDateString', 'toLocaleTimeString'], {
      kind: 'zone',
      applies: lacksZone,
    }),
    ...group(Intl, 'Intl.', ['DateTimeFormat'], { kind: 'zone', applies: lacksZone }),
    ...group(Intl, 'Intl.', ['Collator', 'NumberFormat'], lacksLocale(0)),
    ...group(Number.prototype, 'number.', ['toLocaleString'], lacksLocale(0)),
    ...group(String.prototype, 'string.', ['toLocaleLowerCase', 'toLocaleUpperCase'], lacksLocale(0)),
    ...group(String.prototype, 'string.', ['localeCompare'], lacksLocale(1)),
  ];
}

/**
 * Whether `new Date(...args)` interprets its arguments as local time. It does so for any text without an offset, except
 * for an ISO date without a time.
 */
export function isLocalDate(args: readonly unknown[]): boolean {
  const [text] = args;
  if (args.length > 1) return true;
  if (typeof text !== 'string' || ISO_DATE.test(text) || HAS_ZONE.test(text)) return false;
  return !Number.isNaN(parseDate(text));
}
