import { spawn } from 'node:child_process';
import { once } from 'node:events';

import { moduleOf, NODE_FLAGS } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

const MODULE = moduleOf(new URL('process-end.ts', import.meta.url)).href;

/** Runs a program that has something to tidy up, and sends it `signal` when it is ready. */
async function end(program: string, signal?: NodeJS.Signals): Promise<{ said: string; how: unknown[] }> {
  const text = `
    import { atProcessEnd } from ${JSON.stringify(MODULE)};
    import { writeSync } from 'node:fs';
    const cancel = atProcessEnd(() => writeSync(1, 'tidied up;'));
    ${program}
    writeSync(1, 'ready;');`;
  const child = spawn(process.execPath, [...NODE_FLAGS, '--input-type=module', '-e', text]);
  let said = '';
  child.stdout.on('data', (chunk: Buffer) => {
    said += chunk.toString();
    if (said === 'ready;' && signal !== undefined) child.kill(signal);
  });
  const how = await once(child, 'close');
  return { said, how };
}

it('what a program started ends with it, however that ends', async () => {
  const waiting = 'setInterval(() => undefined, 1000);';
  expect(await end(waiting, 'SIGINT')).toEqual({ said: 'ready;tidied up;', how: [null, 'SIGINT'] });
  expect(await end('')).toEqual({ said: 'ready;tidied up;', how: [0, null] });
  expect(await end('cancel();')).toEqual({ said: 'ready;', how: [0, null] });
});

it('who listens to a signal too decides what becomes of the program', async () => {
  const own = "process.on('SIGTERM', () => process.exit(3)); setInterval(() => undefined, 1000);";
  expect(await end(own, 'SIGTERM')).toEqual({ said: 'ready;tidied up;', how: [3, null] });
});
