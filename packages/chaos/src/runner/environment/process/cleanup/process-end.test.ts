import { moduleOf, NODE_FLAGS, TestProcess } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

const MODULE = moduleOf(new URL('process-end.ts', import.meta.url)).href;

/** Runs a program that registers a cleanup task, and sends it `signal` when it is ready. */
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

it('a cleanup task runs when the program exits or gets a signal, unless the task was cancelled', async () => {
  const waiting = 'setInterval(() => undefined, 1000);';
  expect(await end(waiting, 'SIGINT')).toEqual({ said: 'ready;tidied up;', how: [null, 'SIGINT'] });
  expect(await end('')).toEqual({ said: 'ready;tidied up;', how: [0, null] });
  expect(await end('cancel();')).toEqual({ said: 'ready;', how: [0, null] });
});

it('if the program has its own listener for a signal, that listener decides whether it exits', async () => {
  const own = "process.on('SIGTERM', () => process.exit(3)); setInterval(() => undefined, 1000);";
  expect(await end(own, 'SIGTERM')).toEqual({ said: 'ready;tidied up;', how: [3, null] });
});
