import type { InitializeHook, ResolveHook } from 'node:module';

let entry = '';

export const initialize: InitializeHook<string> = (url) => {
  entry = url;
};

/** Lets a test file import this package where it is not installed, as under `npx`. */
export const resolve: ResolveHook = (specifier, context, nextResolve) =>
  nextResolve(specifier === '@seaworthy/chaos' ? entry : specifier, context);
