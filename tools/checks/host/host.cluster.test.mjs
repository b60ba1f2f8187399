// A library must not change the global state of its user's process. `docs/internals/architecture.md#code-that-replaces-a-library` gives the
// reason for each exception.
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
