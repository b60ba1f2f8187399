import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';

import { logIndex, nodeId, term } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { startReplica, type JsonStateMachine, type Replica } from '@seaworthy/replica';
import { openStorage } from '@seaworthy/storage-fs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { startServer } from '../server/kv-server.ts';
import { EXIT } from './exit-codes.ts';
import { inspect } from './inspect.ts';
import { recover } from './recover/recover.ts';
import { restore } from './restore/restore.ts';
import { up } from './up/up.ts';

const PATIENT = { timeoutMs: 120_000 };
const segmentBytes = 4096;

let root: string;
let directory: string;
let errors: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'seaworthy-kinds-'));
  directory = join(root, 'n1');
  errors = '';
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => (errors += String(text)) !== '');
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(root, { recursive: true });
});

async function withReplica(use: (replica: Replica<JsonStateMachine>) => Promise<unknown>): Promise<void> {
  const stateMachine: JsonStateMachine = {
    apply: () => null,
    snapshot: () => null,
    restore: () => undefined,
  };
  const options = { id: 'n1', cluster: 'n1=127.0.0.1:0', dataDirectory: directory, segmentBytes };
  const replica = await startReplica({ ...options, stateMachine });
  await replica.propose(1, PATIENT);
  await use(replica).finally(() => replica.stop());
}

/** Writes the data of a program that is built on `startNode` and happens to use the server's default names. */
async function writeProgram(extra: 'snapshot' | 'note' | null): Promise<void> {
  const storage = await openStorage({ directory, clusterId: 'seaworthy', nodeId: 'n1', segmentBytes });
  const [position, data] = [{ index: logIndex(1), term: term(1) }, Buffer.from('{"add":1}')];
  await storage.logStore.load();
  await storage.logStore.append({
    hardState: { term: term(1), votedFor: null },
    entries: [{ ...position, kind: 'command', data }],
  });
  const meta = { ...position, id: 's', configuration: configuration([nodeId('n1'), nodeId('n2')]) };
  if (extra === 'snapshot') await storage.snapshotStore.write(meta, Readable.from([data]));
  if (extra === 'note') await storage.note.write(data);
  await storage.close();
}

function files(): Record<string, string> {
  const paths = readdirSync(root, { recursive: true, encoding: 'utf8' }).map((name) => join(root, name));
  return Object.fromEntries(
    paths.map((path) => [path, statSync(path).isFile() ? readFileSync(path, 'base64') : 'a folder']),
  );
}

describe("the server's tools", () => {
  it.each([
    ['a replica', 'its log', 'replica:default', () => withReplica(() => Promise.resolve())],
    ['a replica', 'a snapshot', 'replica:default', () => withReplica((replica) => replica.takeSnapshot())],
    ['a program on startNode', 'its log', 'seaworthy', () => writeProgram(null)],
    ['a program on startNode', 'a snapshot', 'seaworthy', () => writeProgram('snapshot')],
    ['a program on startNode', 'a note', 'seaworthy', () => writeProgram('note')],
  ])('do not touch the directory of %s that holds %s', async (kind, _, clusterId, write) => {
    await write();
    const before = files();
    const refusal = `holds the data of ${kind}`;
    for (const [command, exitCode, ...argv] of [
      [recover, EXIT.data, directory],
      [recover, EXIT.data, directory, '--yes', '--disable-access'],
      [recover, EXIT.data, directory, '--yes', '--at-next-start'],
      [up, EXIT.data, '--data-dir', root],
      [up, EXIT.data, '--data-dir', directory],
      [inspect, EXIT.ok, directory],
    ] as const) {
      errors = '';
      expect(await command(argv)).toBe(exitCode);
      expect(errors).toContain(refusal);
    }
    await expect(startServer({ nodeId: 'n1', clusterId, dataDirectory: directory })).rejects.toThrow(refusal);
    expect(files()).toEqual(before);
  });

  it('do not start a local cluster beside other files that have the name of a replaced node', async () => {
    mkdirSync(join(root, 'n1.old'));
    await writeFile(join(root, 'n1.old', 'notes'), 'mine');
    // An invalid list of nodes ends the command too, so that no node starts if the check is missing.
    await writeFile(join(root, 'cluster.json'), '');
    expect(await up(['--data-dir', root])).toBe(EXIT.directory);
    expect(errors).toContain('n1.old is not the data of a node');
  });

  it("do not restore a replica's backup", async () => {
    const file = join(root, 'backup');
    await withReplica((replica) => writeFile(file, replica.backup(PATIENT)));
    const before = files();
    expect(await restore([file, '--node-id', 'n2', '--data-dir', join(root, 'n2')])).toBe(EXIT.data);
    expect(errors).toContain('restoreReplica()');
    expect(files()).toEqual(before);
  });

  it("accept a server whose cluster id looks like a replica's", async () => {
    const options = { nodeId: 'n1', clusterId: 'replica:east', dataDirectory: directory, segmentBytes };
    for (let starts = 0; starts < 2; starts++) {
      const server = await startServer(options);
      await server.ready().finally(() => server.stop());
    }
    expect(await recover([directory])).toBe(EXIT.ok);
  });
});
