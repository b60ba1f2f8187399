import type { InitializeHook, ResolveHook } from 'node:module';

/** The URL of each entry point of this package, by its specifier. */
export type EntryPoints = ReadonlyMap<string, string>;

let entryPoints: EntryPoints = new Map();

export const initialize: InitializeHook<EntryPoints> = (given) => {
  entryPoints = given;
};

/** Lets a test file import this package where it is not installed, as under `npx`. */
export const resolve: ResolveHook = (specifier, context, nextResolve) =>
  nextResolve(entryPoints.get(specifier) ?? specifier, context);
