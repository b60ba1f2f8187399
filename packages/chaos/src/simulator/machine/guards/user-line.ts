import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The folder that holds this package and its siblings. A user's project may have a `core/src` too. */
const PACKAGES = pathOf(new URL('../../../../../', import.meta.url).href);
const OWN = /^(core|replica|storage-fs|transport-ws|porcupine|chaos)\/(src|dist)\/(?!.*\.test\.)/;
const FOREIGN = /^node:|node_modules\/(@seaworthy|@?vitest|tinypool|tinyspy)\//;
const GUARD = /\/simulator\/machine\/guards\/(guards|user-line)\.[jt]s/;

function pathOf(place: string): string {
  return (place.startsWith('file:') ? fileURLToPath(place) : place).replaceAll('\\', '/');
}

/**
 * Whether a stack frame belongs to Node, to a test runner, or to one of Seaworthy's own packages. Seaworthy's test
 * files count as user code.
 */
function isPlatform(place: string): boolean {
  return FOREIGN.test(place) || (place.startsWith(PACKAGES) && OWN.test(place.slice(PACKAGES.length)));
}

function placesOf(stack: string | undefined): string[] {
  return [...(stack ?? '').matchAll(/^\s+at (?:async )?(?:.*? \()?(.+?:\d+):\d+\)?$/gm)].map(
    ([, place = '']) => pathOf(place),
  );
}

function choose(places: readonly string[]): string | null {
  const foreign = places.filter((place) => !isPlatform(place));
  const place = foreign.find((one) => !one.includes('/node_modules/')) ?? foreign[0];
  if (place === undefined) return null;
  const short = relative(process.cwd(), place);
  return short.startsWith('..') ? place : short;
}

/** The file and line of the user's code that threw, as ` at file:line`. Empty if the stack trace does not show them. */
export function whereThrown(thrown: unknown): string {
  const line = thrown instanceof Error ? choose(placesOf(thrown.stack)) : null;
  return line === null ? '' : ` at ${line}`;
}

/**
 * The file and line of the user's code that called a guarded function. Null if the caller was Node, the test runner or
 * Seaworthy.
 */
export function callingLine(): string | null {
  const places = placesOf(new Error().stack).filter((place) => !GUARD.test(place));
  return isPlatform(places[0] ?? 'node:') ? null : choose(places);
}

/** The nearest line of the user's code on the stack, as ` at file:line`; empty if there is none. */
export function userLine(): string {
  return whereThrown(new Error());
}
