import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';

import { moduleOf, NODE_FLAGS } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

it('yieldToOthers does not raise the priority of a process that already has the lowest priority', async () => {
  const program = `
    import { getPriority, setPriority } from 'node:os';
    import { yieldToOthers } from '${moduleOf(new URL('yield-to-others.ts', import.meta.url)).href}';
    setPriority(19);
    yieldToOthers();
    process.stdout.write(String(getPriority()));`;
  // The child runs in its own session, because `yieldToOthers` also sets the priority of the whole session.
  const child = spawn(process.execPath, [...NODE_FLAGS, '--input-type=module', '-e', program], {
    detached: true,
  });
  expect(await text(child.stdout)).toBe('19');
});
