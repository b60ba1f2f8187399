import { moduleOf, NODE_FLAGS, TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { freePorts } from './free-ports.ts';

it('freePorts gives concurrent runs in one process different ports', async () => {
  const ports = await Promise.all([freePorts(60), freePorts(60)]);
  expect(new Set(ports.flat()).size).toBe(120);
});

it('freePorts gives two processes different ports, even if their searches start at the same port', async () => {
  const program = `Object.defineProperty(process, 'pid', { value: 1 });
    const { freePorts } = await import('${moduleOf(new URL('./free-ports.ts', import.meta.url)).href}');
    console.log(JSON.stringify(await freePorts(60)));
    process.stdin.resume();`;
  const portsOfRunner = async (): Promise<number[]> => {
    const args = [...NODE_FLAGS, '--input-type=module', '-e', program];
    const runner = new TestProcess(process.execPath, args, { stdio: 'pipe' });
    onTestFinished(async () => void (await runner.stop()));
    return JSON.parse(await runner.until('ports', ({ lines }) => lines[0])) as number[];
  };
  expect(new Set([...(await portsOfRunner()), ...(await portsOfRunner())]).size).toBe(120);
});
