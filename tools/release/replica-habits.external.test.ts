// Restarts a service with each habit that an earlier release allowed, on each runtime, after a stop and after a kill.
import { spawnSync } from 'node:child_process';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePort, TestProcess } from '@seaworthy/test-support';
import { build } from 'esbuild';
import { describe, expect, it } from 'vitest';

const MODULES = fileURLToPath(new URL('../../node_modules', import.meta.url));
const HAS_BUN = spawnSync('bun', ['--version']).status === 0;

interface Habit {
  /** The body of `apply`. `late` is declared after the start, and `isRestart` before it. */
  readonly apply: string;
  /** Whether the state is whole when the start resolves. */
  readonly isWhole?: boolean;
  /** Whether each command is applied once. */
  readonly isOnce?: boolean;
  readonly options?: string;
  /** The runtimes on which the restart ends the process with the program's error. */
  readonly stopsOn?: readonly string[];
}

const ASYNCHRONOUS = 'this.total += amount; queueMicrotask(() => late.unit);';
const HABITS: Readonly<Record<string, Habit>> = {
  'follows the manual': { apply: 'return (this.total += amount);', isWhole: true, isOnce: true },
  'catches a harmless error': {
    apply: 'this.total += amount; try { late.told++; } catch {}',
    isWhole: true,
    isOnce: true,
  },
  'changes the shape of its results': { apply: 'this.total += amount; return isRestart;', isWhole: true },
  'throws on a later constant': { apply: 'this.total += amount * late.unit;' },
  'catches that error': { apply: 'try { this.total += amount * late.unit; } catch {}' },
  'uses it asynchronously': { apply: ASYNCHRONOUS, isWhole: true, stopsOn: ['bundled', 'bun'] },
  'does so, and says when to replay': { apply: ASYNCHRONOUS, options: "replay: 'after'", isOnce: true },
};

const RUNTIMES = {
  node: [process.execPath, 'service.mjs'],
  inspected: [process.execPath, '--inspect=127.0.0.1:0', 'service.mjs'],
  bundled: [process.execPath, 'bundle.mjs'],
  bun: ['bun', 'service.mjs'],
} as const;

const serviceOf = ({ apply, options = '' }: Habit, port: number): string => `
import { setTimeout } from 'node:timers/promises';
import { startReplica } from '@seaworthy/replica';
import { inspectStorage } from '@seaworthy/storage-fs';
const end = process.argv[2];
const isRestart = end === 'restart';
let calls = 0;
const stateMachine = {
  total: 0,
  apply(amount) { calls++; ${apply} },
  snapshot() { return this.total; },
  restore(total) { this.total = total; },
};
const replica = await startReplica({ id: 'a', cluster: { a: '127.0.0.1:${port}' }, dataDirectory: 'data', stateMachine, ${options} });
const late = { unit: 1, told: 0 };
const atStart = stateMachine.total;
if (!isRestart) for (const amount of [1, 2, 3]) await replica.propose(amount, { timeoutMs: 60000 });
if (end === 'kill') {
  // Only what the member has marked as committed is replayed before the start resolves.
  while (!(await inspectStorage('data')).note.text.includes('"index":' + replica.status().commit + '}')) await setTimeout(50);
  process.kill(process.pid, 'SIGKILL');
}
const total = await replica.read((machine) => machine.total, { timeoutMs: 60000 });
console.log(JSON.stringify({ atStart, total, calls }));
await replica.stop();`;

describe.each(Object.entries(HABITS))('a service that %s', (_, habit) => {
  for (const [runtime, [program, ...args]] of Object.entries(RUNTIMES))
    it.skipIf(runtime === 'bun' && !HAS_BUN).for(['stop', 'kill'])(
      `${runtime}, after a %s`,
      async (end, { onTestFinished }) => {
        const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-habits-'));
        onTestFinished(() => rm(cwd, { recursive: true }));
        await symlink(MODULES, join(cwd, 'node_modules'), 'junction');
        await writeFile(join(cwd, 'service.mjs'), serviceOf(habit, await freePort()));
        await build({
          absWorkingDir: cwd,
          entryPoints: ['service.mjs'],
          outfile: 'bundle.mjs',
          bundle: true,
          format: 'esm',
          platform: 'node',
          packages: 'external',
        });
        await new TestProcess(program, [...args, end], { cwd }).exited({ timeoutMs: 120_000 });
        const restart = new TestProcess(program, [...args, 'restart'], { cwd });
        const code = await restart.exited({ timeoutMs: 120_000 });
        const stops = habit.stopsOn?.includes(runtime) === true;
        expect(code, restart.output).toBe(stops ? 1 : 0);
        if (!stops)
          expect(JSON.parse(restart.stdout)).toMatchObject({
            total: 6,
            ...(habit.isWhole && { atStart: 6 }),
            ...(habit.isOnce && { calls: 3 }),
          });
      },
    );
});
