// A library must not change the global state of its user's process. The test allows two exceptions. One is the global
// registries of two dependencies. The other is the patches with which the chaos runner routes the connections of a
// driver (the client library of a system under test) to that system's nodes.
//
// This is all the code that patches its process. The test that is named with each patch notices if Node.js changes what
// the patch relies on.
//
// - `route-hook.cjs`: sockets, DNS and `Worker`, so that any driver reaches the nodes under the names that they
//   advertise. Duration: permanently, since a driver may keep those functions. Tested by `route-hook.test.ts`.
// - The simulator's `guards.ts` and `instant-scrypt.ts`: time, randomness, I/O and `scrypt`, so that the same seed
//   gives the same run. Duration: during a simulation. Tested by `mistakes.self.test.ts`, `determinism.self.test.ts`.
// - `surroundings.ts` of the test suite for users' state machines: the clock and `Math.random`, to find an `apply` that
//   uses them. Duration: one synchronous call. Tested by `state-machine.test.ts`.
// - `when-idle.ts` of scripted faults: the process's listeners, so that a script ends even if it forgets `stop()`,
//   unless the script waits for a signal. Duration: while a system runs. Tested by `when-idle.cluster.test.ts`.
// - The checker's `heap.ts`: V8's flag `--expose-gc`, to tell a full heap from garbage. Duration: one synchronous call.
//   Tested by `large-states.heavy.test.ts`.
// - The errors of the server and the simulator: `Error.stackTraceLimit`, since stacks of expected errors are slow.
//   Duration: while such an error is created, or while a simulation runs. Tested by `host.cluster.test.mjs`.
// - The server's `heap.ts`: V8's flags and inspector, for the memory limit. Duration: only in the command
//   `seaworthy-server`. Tested by `heap.test.ts`.
// - The server's `request-listener.ts`: `Request` and `Response`, since the built-in ones make a stream of every body.
//   Duration: only in the command `seaworthy-server`. Tested by `cli.heavy.test.ts`.
// - `clock-shim.cjs`, `wall-clock-shim.cjs`, `faketime.ts`: a node's clocks, and Python's `time.sleep`, which
//   libfaketime breaks. Duration: only in the nodes of a run. Tested by `clock-shim.test.ts`,
//   `faketime.external.test.ts`.
// - `peer-routes.cjs`, `connection-log.cjs`, `disk-faults.cjs`: a node's sockets and files, for faults without root.
//   Duration: only in the nodes of a run. Tested by `local-environment.heavy.test.ts`, `disk-shim.test.ts`.
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePort, TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

const PROGRAM = fileURLToPath(new URL('changes.test.support.mjs', import.meta.url));
/** zod and the polyfill of Temporal keep their registries under names of their own. */
const OF_DEPENDENCIES = /^global\.(?:__zod_global|Symbol\(@@Temporal__)/;
const ROUTING = [
  'dns.lookup',
  'dns/promises.lookup',
  'net.Socket.prototype.connect',
  'net.Stream.prototype.connect',
  'worker_threads.Worker',
];

it.each([
  ['replica', []],
  ['store', []],
  ['porcupine', []],
  ['simulator', []],
  ['runner', ROUTING],
])(
  'using the %s makes no unexpected change to globals, prototypes, listeners or coverage',
  async (use, patched) => {
    const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-host-'));
    onTestFinished(() => rm(cwd, { recursive: true }));
    const env = { ...process.env, NODE_V8_COVERAGE: cwd };
    const program = new TestProcess(process.execPath, [PROGRAM, use, String(await freePort())], { cwd, env });
    expect(await program.exited({ timeoutMs: 240_000 }), program.output).toBe(0);
    const changed = JSON.parse(program.stdout.trim().split('\n').at(-1));
    expect(changed.filter((name) => !OF_DEPENDENCIES.test(name))).toEqual(patched);

    const file = (await readdir(cwd)).find(
      (name) => name.startsWith(`coverage-${program.child.pid}-`) && name.endsWith('-0.json'),
    );
    const { result } = JSON.parse(await readFile(join(cwd, file), 'utf8'));
    const { functions } = result.find(({ url }) => url.endsWith('uses.test.support.mjs'));
    const { ranges } = functions.find(({ functionName }) => functionName === 'apply');
    expect(ranges.map(({ count }) => count > 0)).toEqual([true, false]);
  },
);
