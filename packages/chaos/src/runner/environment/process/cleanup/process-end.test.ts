import { moduleOf, NODE_FLAGS, TestProcess } from '@seaworthy/test-support';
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
  const running = new TestProcess(process.execPath, [...NODE_FLAGS, '--input-type=module', '-e', text]);
  if (signal !== undefined) {
    await running.printed(/ready;/);
    running.child.kill(signal);
  }
  const how = [await running.exited(), running.child.signalCode];
  return { said: running.stdout, how };
}

it('what a program started ends with it, however that ends', async () => {
  const waiting = 'setInterval(() => undefined, 1000);';
  expect(await end(waiting, 'SIGINT')).toEqual({ said: 'ready;tidied up;', how: [null, 'SIGINT'] });
  expect(await end('')).toEqual({ said: 'ready;tidied up;', how: [0, null] });
  expect(await end('cancel();')).toEqual({ said: 'ready;', how: [0, null] });
});

it('another listener of a signal decides what becomes of the program', async () => {
  const own = "process.on('SIGTERM', () => process.exit(3)); setInterval(() => undefined, 1000);";
  expect(await end(own, 'SIGTERM')).toEqual({ said: 'ready;tidied up;', how: [3, null] });
});
