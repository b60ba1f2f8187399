import { expect, it, onTestFinished, vi } from 'vitest';

import { connectOptions } from './connect-options.ts';

it.each([
  ['granted', true],
  ['prompt', false],
  ['denied', false],
])(
  'the client resolves host names itself only if Deno permits all hosts (permission: %s, resolves: %s)',
  (state, hasLookup) => {
    vi.stubGlobal('Deno', { permissions: { querySync: () => ({ state }) } });
    onTestFinished(() => void vi.unstubAllGlobals());
    expect('lookup' in connectOptions({})('ws://localhost', new AbortController().signal)).toBe(hasLookup);
  },
);
