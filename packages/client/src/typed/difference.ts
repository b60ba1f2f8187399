import type { ValueIssue } from '../errors.ts';

/**
 * The first place where `read` differs from `written`; null if there is none. A property that is undefined equals a
 * missing one, and -0 equals 0. A class instance other than a date may have private state, so two instances of one
 * class count as equal if `trustsInstances` is set, and as different otherwise.
 */
export function differenceOf(written: unknown, read: unknown, trustsInstances = false): ValueIssue | null {
  if (written === read) return null;
  if (written instanceof Date && read instanceof Date && written.getTime() === read.getTime()) return null;
  const kind = kindOf(written);
  if (kind === kindOf(read) && typeof written === 'object' && typeof read === 'object') {
    if (kind === 'object' || kind === 'array')
      return amongProperties(written as Fields, read as Fields, trustsInstances);
    if (trustsInstances && !(written instanceof Date)) return null;
  }
  const becomes = kind === kindOf(read) ? `another ${kind}` : kindOf(read);
  return { message: `${kind} would be read back as ${becomes}`, path: [] };
}

type Fields = Readonly<Record<PropertyKey, unknown>>;

function amongProperties(written: Fields, read: Fields, trustsInstances: boolean): ValueIssue | null {
  for (const name of new Set([...namesOf(written), ...namesOf(read)])) {
    const issue = differenceOf(own(written, name), own(read, name), trustsInstances);
    if (issue === null) continue;
    const isIndex = Array.isArray(written) && typeof name === 'string' && /^\d+$/.test(name);
    return { ...issue, path: [isIndex ? Number(name) : name, ...issue.path] };
  }
  return null;
}

/** The enumerable properties, symbols too. */
function namesOf(fields: Fields): PropertyKey[] {
  return Reflect.ownKeys({ ...fields });
}

function own(fields: Fields, name: PropertyKey): unknown {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

export function kindOf(value: unknown): string {
  if (value === null || (typeof value === 'number' && !Number.isFinite(value))) return String(value);
  if (typeof value !== 'object') return typeof value;
  if (Array.isArray(value)) return 'array';
  const prototype = Object.getPrototypeOf(value) as {
    readonly constructor?: { readonly name: string };
  } | null;
  // This does not compare with Object.prototype, because under Jest objects come from two realms.
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  return isPlain ? 'object' : (prototype.constructor?.name ?? 'instance');
}
