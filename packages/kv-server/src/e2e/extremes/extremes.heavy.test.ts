import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { openBackup, verifyBackup } from '@seaworthy/client/backup';
import { encodeCommand } from '@seaworthy/client/wire';
import type { Entry } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { freePort } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { snapshotResponse } from '../../api/etcd/messages.ts';
import { GRPC } from '../../api/grpc/status.ts';
import { restore } from '../../commands/restore/restore.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { startServer } from '../../server/kv-server.ts';
import { Apis, first, gatewayJson } from '../../testing/extremes/apis.ts';
import { NativeCommands } from '../../testing/extremes/native-commands.ts';
import { etcdCall, jsonTransaction } from '../../testing/extremes/other-commands.ts';
import { queryOfAll, rowsIn, VIEWS, type Row } from '../../testing/extremes/views.ts';

/*
 * These tests send commands with extreme and malformed fields to a server through each API. The server may refuse a
 * command. If it accepts the command, then another replica must be able to apply it, and the resulting state must
 * survive a snapshot, a backup and a restore. Reads and watches must return equal results through every API.
 *
 * `npx nx run kv-server:extremes` runs many seeds, and SEAWORTHY_TEST_SEEDS=7..7 repeats a single seed.
 */
const DEFAULT_SEEDS = process.env['MODE'] === 'long' ? '1..200' : '1';
const [FIRST_SEED = 1, LAST_SEED = FIRST_SEED] = (process.env['SEAWORTHY_TEST_SEEDS'] ?? DEFAULT_SEEDS)
  .split('..')
  .map(Number);
const SEEDS = Array.from({ length: LAST_SEED - FIRST_SEED + 1 }, (_, at) => FIRST_SEED + at);
const ROUNDS = 3;
const COMMANDS = 120;
const HOST = '127.0.0.1';

/**
 * Sends one random command. Returns a description of the failure if the server reports an internal error, and null
 * otherwise.
 */
async function send(apis: Apis, random: SeededRandom, native: NativeCommands): Promise<string | null> {
  const api = random.pick([
    'native',
    'native',
    'native',
    'native',
    'http',
    'lines',
    'grpc',
    'gateway',
  ] as const);
  if (api === 'native') {
    const reply = await apis.native(native.next());
    return !reply.ok && reply.refusal.code === 'internal' ? reply.refusal.message : null;
  }
  if (api === 'http' || api === 'lines') {
    const members = jsonTransaction(random);
    const answer = await first(
      api === 'http' ? apis.http('/v1/txn', `{${members}}`) : apis.line(`{"op":"txn",${members}}`),
    );
    return answer.includes('"code":"internal"') ? `${api} ${members}` : null;
  }
  const { method, path, type, draft } = etcdCall(random);
  const failed =
    api === 'grpc'
      ? (await first(apis.grpc(method, type.encode(draft)))) === GRPC.internal
      : (await first(apis.http(`/v3/${path}`, gatewayJson(draft)))).includes(`"code":${GRPC.internal}`);
  return failed ? `${api} ${method} ${gatewayJson(draft)}` : null;
}

/**
 * Checks that all APIs return the same current keys, and the same changes from the remaining history. Returns the
 * number of changes.
 */
async function compareViews(apis: Apis, machine: KvStateMachine): Promise<number> {
  const last = await apis.native(encodeCommand({ op: 'put', key: Buffer.from('last'), value: Buffer.of() }));
  if (!last.ok) throw new Error(last.refusal.message);
  const { revision } = last.answer;
  const since = machine.store.changesAfter + 1;
  let expected: { keys: readonly Row[]; changes: readonly Row[] } | undefined;
  for (const [name, view] of Object.entries(VIEWS)) {
    const changes: Row[] = [];
    for await (const change of view.watch(apis, since)) {
      changes.push(change);
      if (change[1] === revision) break;
    }
    const found = { keys: await view.list(apis, revision), changes };
    expect(found, name).toEqual((expected ??= found));
  }
  return expected?.changes.length ?? 0;
}

/** Records the log entries that the server applies, as another replica would receive them. */
function recordLog(): {
  readonly entries: Entry[];
  readonly machine: () => KvStateMachine;
  readonly stop: () => void;
} {
  const { apply } = KvStateMachine.prototype;
  const entries: Entry[] = [];
  const spy = vi.spyOn(KvStateMachine.prototype, 'apply').mockImplementation(function (
    this: KvStateMachine,
    given,
  ) {
    if (this === spy.mock.contexts[0])
      entries.push(...given.map((entry) => ({ ...entry, data: Buffer.from(entry.data) })));
    return apply.call(this, given);
  });
  return { entries, machine: () => spy.mock.contexts[0] as KvStateMachine, stop: () => spy.mockRestore() };
}

async function backUp(apis: Apis, file: string): Promise<void> {
  const pieces: Uint8Array[] = [];
  for await (const answer of apis.grpc('Maintenance/Snapshot', Buffer.of()))
    if (typeof answer !== 'number') pieces.push(snapshotResponse.decode(answer).blob);
  await writeFile(file, pieces);
  const { revision } = (await verifyBackup(file, null)).header;
  const copy = new KvStateMachine();
  await copy.restore((await openBackup(file, null)).chunks);
  expect(rowsIn(copy.query(queryOfAll(0)))).toEqual(await VIEWS.native.list(apis, revision));
}

/** Runs a server on a data directory, and finally takes a backup of the server. */
async function exercise(random: SeededRandom, dataDirectory: string, backup: string): Promise<void> {
  const log = recordLog();
  const port = await freePort();
  const [listenClients, listenPeers, listenLines] = [
    { host: HOST, port: 0 },
    { host: HOST, port: 0 },
    { host: HOST, port },
  ];
  const timing = { heartbeatMs: 20, electionTimeoutMs: 150, segmentBytes: 1 << 22 };
  const server = await startServer({
    nodeId: 'n1',
    dataDirectory,
    listenClients,
    listenPeers,
    listenLines,
    ...timing,
  });
  await server.ready();
  const apis = await Apis.open(server.clientUrl, port);
  try {
    const opened = await apis.native(encodeCommand({ op: 'open-session' }));
    const machine = log.machine();
    const native = new NativeCommands(random, opened.ok ? opened.answer.session : 0, () => machine.revision);
    let changes = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const replica = new KvStateMachine([round, 1], { spareBytes: 0 });
      await replica.restore(machine.snapshot());
      for (let left = COMMANDS; left > 0; left--) expect(await send(apis, random, native)).toBeNull();
      replica.apply(log.entries.filter(({ index }) => index > replica.lastIndex));
      expect(replica.hash()).toBe(machine.hash());
      changes += await compareViews(apis, machine);
    }
    expect(changes).toBeGreaterThan(ROUNDS);
    await backUp(apis, backup);
    expect(server.failure).toBeNull();
  } finally {
    apis.close();
    await server.stop();
    log.stop();
  }
}

it.each(SEEDS)(
  'the server can apply, store and return every command that it does not refuse (seed %i)',
  async (seed) => {
    const directory = await mkdtemp(join(tmpdir(), 'seaworthy-extremes-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const [random, backup, restored] = [
      new SeededRandom(seed),
      join(directory, 'backup'),
      join(directory, 'restored'),
    ];
    await exercise(random, join(directory, 'new'), backup);
    const output = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    expect(
      await restore([backup, '--node-id', 'n1', '--data-dir', restored]).finally(() => output.mockRestore()),
    ).toBe(0);
    // Revisions, lease ids and session ids are above 10^15 now.
    await exercise(random, restored, backup);
  },
);
