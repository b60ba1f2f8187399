/*
 * Refuses options that a call does not know. Types do not protect plain JavaScript, and a call that ignored `ttl` or
 * `ifNotExists` would keep a key for ever, or overwrite one.
 */
import { invalidArgument } from '../errors.ts';
import { nearest } from '../util/nearest.ts';

/** What an option's value must be. `expected` completes the sentence "expected the option to be …". */
export interface Rule {
  readonly expected: string;
  readonly holds: (value: unknown) => boolean;
}

/** A rule for each option of a type. The compiler refuses a missing or surplus one, so the two cannot drift apart. */
export type Rules<Options> = Readonly<Record<keyof Options, Rule>>;

/** Throws `invalid_argument` unless `options` are valid for `method`. An option that is undefined counts as absent. */
export type OptionsCheck = (method: string, options: unknown) => void;

/** For a value that is validated where it is used. */
export const ANY: Rule = { expected: 'anything', holds: () => true };
/** A signal of another realm, or of a polyfill, is no instance of this realm's class. */
export const SIGNAL: Rule = {
  expected: 'an AbortSignal',
  holds: (value) =>
    typeof value === 'object' && value !== null && 'aborted' in value && 'addEventListener' in value,
};
export const FLAG: Rule = oneOf(true, false);

export function oneOf(...choices: readonly unknown[]): Rule {
  return { expected: `one of ${choices.join(', ')}`, holds: (value) => choices.includes(value) };
}

/** Maps the option names of other libraries, in lower case, to our names where the spelling is completely different. */
const MEANT: ReadonlyMap<string, string> = new Map(
  Object.entries({
    ttlMs: ['ex', 'px', 'expire', 'expirein', 'expires', 'expiresin', 'expiry', 'expirationttl'],
    ifAbsent: ['nx', 'ifnotexists', 'onlyifnew'],
    timeoutMs: ['commandtimeout', 'connecttimeout', 'dialtimeout', 'requesttimeout', 'deadline'],
    endpoints: ['host', 'hosts', 'port', 'servers', 'url', 'urls', 'nodes', 'address'],
    password: ['auth'],
    tls: ['credentials', 'ssl'],
    backoff: ['retrystrategy', 'reconnecttimewait'],
    signal: ['abortsignal'],
    ca: ['rootcertificate', 'rejectunauthorized'],
    key: ['privatekey'],
  }).flatMap(([ours, theirs]) => theirs.map((name) => [name, ours] as const)),
);

/** The check runs for every `get` and `put`, where a schema's parser would take five times as long as these loops. */
export function optionsCheck<Options>(rules: Rules<Options>): OptionsCheck {
  const checks = Object.entries<Rule>(rules).map(([name, rule]) => ({ name, ...rule }));
  const known = Object.keys(rules);
  return (method, options) => {
    if (options === undefined) return;
    if (typeof options !== 'object' || options === null || Array.isArray(options))
      throw invalidArgument(`expected the options of ${method} to be an object: { ${known.join(', ')} }`);
    for (const { name, holds, expected } of checks) {
      const value = (options as Record<string, unknown>)[name];
      if (value !== undefined && !holds(value)) throw invalidArgument(`expected ${name} to be ${expected}`);
    }
    for (const name in options)
      if (!known.includes(name) && isOption(options, name))
        throw invalidArgument(`${method} has no option ${JSON.stringify(name)}; ${adviceOn(name, known)}`);
  };
}

/** An inherited method is no option. It belongs to an object that serves as options, such as an `AbortController`. */
function isOption(options: object, name: string): boolean {
  const value: unknown = Reflect.get(options, name);
  return value !== undefined && (typeof value !== 'function' || Object.hasOwn(options, name));
}

function adviceOn(unknown: string, known: readonly string[]): string {
  if (known.length === 0) return 'it takes none';
  const meant = MEANT.get(unknown.toLowerCase());
  const best = meant !== undefined && known.includes(meant) ? meant : nearest(unknown, known);
  return `the nearest is ${JSON.stringify(best)}, out of ${known.join(', ')}`;
}
