import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Frames of Node, of test runners, and of Seaworthy's own packages but for their tests. */
const PLATFORM =
  /^node:|node_modules\/(@?vitest|tinypool|tinyspy)\/|\/(core|replica|storage-fs|transport-ws|porcupine|chaos)\/(src|dist)\/(?!.*\.test\.)/;
const GUARD = /\/simulator\/guards\/(guards|user-line)\.[jt]s/;

function placesOf(stack: string | undefined): string[] {
  return [...(stack ?? '').matchAll(/^\s+at (?:async )?(?:.*? \()?(.+?:\d+):\d+\)?$/gm)].map(
    ([, place = '']) => place.replaceAll('\\', '/'),
  );
}

function choose(places: readonly string[]): string | null {
  const foreign = places.filter((place) => !PLATFORM.test(place));
  const place = foreign.find((one) => !one.includes('/node_modules/')) ?? foreign[0];
  if (place === undefined) return null;
  const path = place.startsWith('file:') ? fileURLToPath(place) : place;
  const short = relative(process.cwd(), path);
  return short.startsWith('..') ? path : short;
}

/** The file and line of the user's code that threw, as ` at file:line`; empty if its stack does not tell. */
export function whereThrown(thrown: unknown): string {
  const line = thrown instanceof Error ? choose(placesOf(thrown.stack)) : null;
  return line === null ? '' : ` at ${line}`;
}

/** The file and line of the user's code that called a guard; null if Node, the test runner or Seaworthy did. */
export function callingLine(): string | null {
  const places = placesOf(new Error().stack).filter((place) => !GUARD.test(place));
  return PLATFORM.test(places[0] ?? 'node:') ? null : choose(places);
}

/** The nearest line of the user's code on the stack, as ` at file:line`; empty if there is none. */
export function userLine(): string {
  return whereThrown(new Error());
}
