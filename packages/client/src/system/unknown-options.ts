import { nearest } from '../util/nearest.ts';
import { warn } from './warn.ts';

/** The options that every call takes. */
export const CALL_OPTIONS = ['timeoutMs', 'signal'] as const;

/** The options of a call that only reads. */
export const READ_OPTIONS: readonly string[] = [...CALL_OPTIONS, 'consistency', 'endpoint'];
export const GET_OPTIONS: readonly string[] = [...READ_OPTIONS, 'revision'];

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

const CODE = 'SEAWORTHY_UNKNOWN_OPTION';
/** Bounds memory and output if a program passes data where options belong. */
const MAX_WARNINGS = 100;

const warned = new WeakMap<object, Set<string>>();

/**
 * Warns about each option that `method` does not know. Each warning is given once per `owner`, which is usually a
 * client's backend. An option that is undefined counts as absent. This function does not throw, because a program that
 * passes an unknown option still works.
 */
export function warnOfUnknownOptions(
  owner: object,
  method: string,
  options: unknown,
  known: readonly string[],
): void {
  if (options === undefined || options === null) return;
  if (typeof options !== 'object') {
    warnOfIgnored(
      owner,
      `${method} ignores a ${typeof options} in place of its options: { ${known.join(', ')} }`,
    );
    return;
  }
  for (const name in options) {
    if (known.includes(name) || !Object.hasOwn(options, name)) continue;
    if ((options as Record<string, unknown>)[name] === undefined) continue;
    if (isFirst(owner, `${method} ${name}`))
      warn(CODE, `${method} ignores the unknown option ${describeUnknown(name, known)}`);
  }
}

/** Warns, once for each `owner`, of an option that is known but has no effect as it was given. */
export function warnOfIgnored(owner: object, text: string): void {
  if (isFirst(owner, text)) warn(CODE, text);
}

/** Quotes an unknown name, and names the known one that was probably meant. */
function describeUnknown(name: string, known: readonly string[]): string {
  const meant = MEANT.get(name.toLowerCase());
  const best = meant !== undefined && known.includes(meant) ? meant : nearest(name, known);
  return `${JSON.stringify(name)} (the nearest known one is ${JSON.stringify(best)})`;
}

function isFirst(owner: object, subject: string): boolean {
  const subjects = warned.get(owner) ?? new Set();
  if (subjects.has(subject) || subjects.size >= MAX_WARNINGS) return false;
  warned.set(owner, subjects.add(subject));
  return true;
}
