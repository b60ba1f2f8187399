// Makes and analyzes stored runs with the built `seaworthy-chaos`.
import assert from 'node:assert/strict';
import { readFile, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';

const CHAOS = fileURLToPath(new URL('../../../packages/chaos/bin/seaworthy-chaos.js', import.meta.url));
/** The run needs neither Docker nor root. It only has to produce data, so its throughput does not matter. */
const FLAGS = [
  '--env=local',
  '--nodes=3',
  '--nemesis=kill',
  '--time-limit=12s',
  '--rate=50',
  '--min-operations=1',
  '--seed=1',
];

/** The part of `results.json` that shows whether both histories and the nodes' logs were read completely. */
export interface RunCounts {
  readonly verdict: string;
  readonly operations: { ok: number; fail: number; info: number };
  readonly linearizability: { operations: number };
  readonly keys: { operations: number; revisions: number };
  readonly faults: { installed: number };
  readonly elections: number;
}

/** Makes a short valid run below `store`, and returns its folder. */
export async function recordRun(store: string): Promise<string> {
  await chaos('run', '--store', store, ...FLAGS);
  return await realpath(join(store, 'latest'));
}

/** Checks a stored run again. It must be valid. */
export async function analyze(run: string): Promise<void> {
  await chaos('analyze', run);
}

export async function readCounts(run: string): Promise<RunCounts> {
  const { verdict, operations, linearizability, keys, faults, elections } = JSON.parse(
    await readFile(join(run, 'results.json'), 'utf8'),
  ) as RunCounts;
  return {
    verdict,
    operations: { ok: operations.ok, fail: operations.fail, info: operations.info },
    linearizability: { operations: linearizability.operations },
    keys: { operations: keys.operations, revisions: keys.revisions },
    faults: { installed: faults.installed },
    elections,
  };
}

async function chaos(...args: string[]): Promise<void> {
  const command = new TestProcess(process.execPath, [CHAOS, ...args]);
  assert.equal(await command.exited({ timeoutMs: 300_000 }), 0, command.output);
}
