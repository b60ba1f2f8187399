import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { withDeadline } from '@seaworthy/test-support';
import { spawnProgram } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Rounds } from './rounds.mjs';

export const EMPTY_NODE = { name: 'node', label: `node -e 0 (${process.version})` };
const SEAWORTHY = { name: 'seaworthy' };
/** A command is short, so it is run this often in each round. */
const RUNS = 3;

export const bin = (path) => fileURLToPath(new URL(`../../../packages/${path}`, import.meta.url));

/** Milliseconds from the start of a process to its successful end. */
export async function timeCommand(program, args) {
  const began = performance.now();
  const command = [program, ...args].join(' ');
  const [code] = await withDeadline(command, once(spawnProgram(program, args, { errors: true }), 'exit'));
  if (code !== 0) throw new Error(`${command} ended with ${code}`);
  return performance.now() - began;
}

/** Times two commands as whole processes: `seaworthy get` against one node, and `porcupine check` on 20 operations. */
export async function measureCommands({ directory, etcd, rounds }) {
  const history = join(directory, 'history.jsonl');
  await writeFile(history, smallHistory());
  const { endpoints } = await startSeaworthy(directory, { nodes: 1 });
  const node = (...args) => timeCommand(process.execPath, args);
  const seaworthy = (...args) => node(bin('client/bin/seaworthy.js'), ...args, '--endpoints', endpoints[0]);
  const porcupine = (...args) => node(bin('porcupine/bin/porcupine.js'), ...args);
  await seaworthy('put', 'key', 'value');
  const commands = [
    ['porcupine check', SEAWORTHY, () => porcupine('check', history, '--model', 'kv')],
    ['porcupine check', EMPTY_NODE, () => node('-e', '0')],
    ['seaworthy get', SEAWORTHY, () => seaworthy('get', 'key')],
    ['seaworthy get', EMPTY_NODE, () => node('-e', '0')],
  ];
  if (etcd?.etcdctl !== undefined) {
    const [endpoint] = (await etcd.start(directory, { nodes: 1 })).endpoints;
    const etcdctl = (...args) => timeCommand(etcd.etcdctl.program, ['--endpoints', endpoint, ...args]);
    await etcdctl('put', 'key', 'value');
    commands.push([
      'seaworthy get',
      { name: 'etcd', label: etcd.etcdctl.label },
      () => etcdctl('get', 'key'),
    ]);
  }
  // The first run fills the caches.
  for (const [, , time] of commands) await time();
  const measured = new Rounds();
  for (let run = 0; run < RUNS * rounds; run++)
    for (const [shape, system, time] of commands) measured.add(shape, system, { ms: await time() });
  return measured.rows();
}

function smallHistory() {
  const events = Array.from({ length: 10 }, (_, value) => [
    { process: 1, type: 'invoke', f: 'put', key: 'k', value },
    { process: 2, type: 'invoke', f: 'get', key: 'k' },
    { process: 1, type: 'ok', f: 'put', key: 'k' },
    { process: 2, type: 'ok', f: 'get', key: 'k', value },
  ]);
  return events.flatMap((four) => four.map((event) => `${JSON.stringify(event)}\n`)).join('');
}
