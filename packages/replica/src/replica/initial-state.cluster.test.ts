import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePorts } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import type { BinaryStateMachine } from '../machine/types.ts';
import { startReplica } from './start-replica.ts';
import type { Replica } from './types.ts';

const PATIENT = { timeoutMs: 120_000 };
/** The initial state is too large to fit into a single answer from a peer. */
const SEED = '.'.repeat(300_000);

/** Appends its commands to a file, which outlives the replica. */
function inFile(path: string): BinaryStateMachine {
  return {
    apply: (entries) => entries.map(({ data }) => appendFileSync(path, data)),
    snapshot: () => readFileSync(path),
    restore: (chunks) => writeFile(path, chunks),
  };
}

it('a start resets a file-backed machine to the initial state, whatever happened to the data directory', async ({
  onTestFinished,
}) => {
  const root = mkdtempSync(join(tmpdir(), 'seaworthy-replica-'));
  const ports = await freePorts(3);
  const cluster = Object.fromEntries(['a', 'b', 'c'].map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
  const running: Replica<BinaryStateMachine>[] = [];
  onTestFinished(async () => {
    await Promise.all(running.map((replica) => replica.stop()));
    rmSync(root, { recursive: true, force: true });
  });
  const fileOf = (id: string): string => join(root, `${id}.rows`);
  const start = async (id: string): Promise<Replica<BinaryStateMachine>> => {
    const options = { id, cluster, dataDirectory: join(root, id), segmentBytes: 65_536 };
    const replica = await startReplica({
      ...options,
      stateMachine: inFile(fileOf(id)),
      onEvent: () => undefined,
    });
    running.push(replica);
    return replica;
  };
  const rowsOf = (replica: Replica<BinaryStateMachine>): Promise<string> =>
    replica.read(() => readFileSync(fileOf('c'), 'utf8').replace(SEED, 'seed '), PATIENT);

  for (const id of Object.keys(cluster)) writeFileSync(fileOf(id), SEED);
  const [a, , first] = await Promise.all([start('a'), start('b'), start('c')]);
  for (const row of 'xyz') await a.propose(Buffer.from(row), PATIENT);
  expect(await rowsOf(first)).toBe('seed xyz');

  const mishaps = {
    'a restart': () => undefined,
    'a damaged copy of the initial state': () => appendFileSync(join(root, 'c', 'initial-state'), '?'),
    'a lost directory': () => rmSync(join(root, 'c'), { recursive: true }),
    'a restart after joining': () => undefined,
  };
  let c = first;
  for (const [name, happen] of Object.entries(mishaps)) {
    await c.stop();
    happen();
    c = await start('c');
    expect(await rowsOf(c), name).toBe('seed xyz');
  }
});
