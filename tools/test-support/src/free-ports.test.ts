import { expect, it } from 'vitest';

import { freeBasePort, freePorts } from './free-ports.ts';
import { moduleOf, NODE_FLAGS } from './program-args.ts';
import { TestProcess } from './test-process.ts';

it('a port that was handed out recently is not handed out again', async () => {
  const base = await freeBasePort(2, 100);
  const ports = [
    base,
    base + 1,
    base + 100,
    base + 101,
    ...(await Promise.all([freePorts(100), freePorts(100)])).flat(),
  ];
  expect(new Set(ports).size).toBe(204);
});

it('two processes never get the same port, however many ports both take', async () => {
  const own = new Set(await freePorts(500));
  const program = `const { freePorts } = await import('${moduleOf(new URL('./free-ports.ts', import.meta.url)).href}');
    console.log(JSON.stringify(await freePorts(500)));`;
  const other = new TestProcess(process.execPath, [...NODE_FLAGS, '--input-type=module', '-e', program]);
  expect(await other.exited(), other.output).toBe(0);
  expect((JSON.parse(other.stdout) as number[]).filter((port) => own.has(port))).toEqual([]);
});
