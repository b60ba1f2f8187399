import { nodeId } from '@seaworthy/core';
import { expect, it, vi } from 'vitest';

import { withFormat } from './format-hooks.ts';

it.each([
  [1, 0],
  [2, 1],
])(
  'a member at level 1 learns from the handshake whether it is too old for the cluster (cluster level: %i)',
  (level, calls) => {
    const hooks = { facts: () => ({}), judge: () => null, onObjection: vi.fn(), answer: vi.fn() };
    const facts = withFormat(hooks, { format: 2, level, newestLevel: 2 }, vi.fn()).facts();
    const onTooOld = vi.fn();
    withFormat(hooks, { format: 2, level: 1, newestLevel: 1 }, onTooOld).judge(nodeId('b'), facts);
    expect(onTooOld).toHaveBeenCalledTimes(calls);
  },
);
