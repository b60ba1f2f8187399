import type { Mistake } from './option-reader.ts';
import type { Reading } from './reading.ts';

/** Warns about each URL that has an unused part. The warning does not quote that part, because it may be a password. */
export function urlWarnings({ values, effective }: Reading): readonly Mistake[] {
  return (['advertise-clients', 'trace-url'] as const).flatMap((name) => {
    const [used, given] = [values[name], effective[name]?.value];
    if (used === undefined || typeof given !== 'string' || new URL(given).href === new URL(used).href)
      return [];
    const what =
      name === 'trace-url'
        ? 'a user, password or fragment in the URL is ignored'
        : 'only the scheme, host and port of the URL are used';
    return `${name}: ${what}`;
  });
}
