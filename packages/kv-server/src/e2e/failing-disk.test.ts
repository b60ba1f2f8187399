import { MemoryLogStore, MemorySnapshotStore, VirtualClock } from '@seaworthy/core/testing';
import type { LogWrite } from '@seaworthy/core';
import { type Note, within } from '@seaworthy/replica/internal';
import { StorageError } from '@seaworthy/storage-fs';
import { freePorts, until } from '@seaworthy/test-support';
import { afterEach, describe, expect, it } from 'vitest';

import { EXIT, exitCodeOf } from '../commands/exit-codes.ts';
import { MonitoredLogStore } from '../health/monitored-log-store.ts';
import { NodeMonitor } from '../health/node-monitor.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { startServer, type KvServer } from '../server/kv-server.ts';

/** A disk that works normally until a test changes its `mode`. */
class Disk extends MemoryLogStore {
  mode: 'works' | 'fails' | 'hangs' | 'fills up' = 'works';

  isSpaceLow(): boolean {
    return this.mode === 'fills up';
  }

  override async append(write: LogWrite): Promise<void> {
    // Fail only the test's write, not the entries that the leader appends by itself.
    if (this.mode === 'fails' && write.entries.some(({ data }) => Buffer.from(data).includes('fatal')))
      throw new StorageError('sync_failed', 'cannot sync: I/O error', { path: '/log' });
    if (this.mode === 'hangs') await new Promise(() => undefined);
    await super.append(write);
  }
}

let server: KvServer | null = null;

async function serve(disk: Disk, onFailure?: (error: Error) => void): Promise<KvServer> {
  server = await startServer({
    nodeId: 'n1',
    dataDirectory: '/nowhere',
    electionTimeoutMs: 100,
    heartbeatMs: 20,
    openStorage: () =>
      Promise.resolve({
        logStore: disk,
        snapshotStore: new MemorySnapshotStore(),
        close: () => Promise.resolve(),
      }),
    ...(onFailure !== undefined && { onFailure }),
  });
  return server;
}

function put({ clientUrl }: KvServer, value: string, headers = {}): Promise<Response> {
  return fetch(`${clientUrl}/v1/kv/a`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify({ value }),
  });
}

afterEach(async () => {
  await server?.stop();
  server = null;
});

describe('a disk that fails', () => {
  it('stops the node permanently, and no unsynced write is acknowledged', async () => {
    const disk = new Disk();
    let tell: (error: Error) => void = () => undefined;
    const failed = new Promise<Error>((resolve) => (tell = resolve));
    const node = await serve(disk, (error) => tell(error));
    await until('a write to succeed', () => put(node, '1'), { accept: ({ status }) => status === 200 });
    disk.mode = 'fails';
    expect((await put(node, 'fatal')).status).toBe(504);
    const error = await failed;
    expect(error).toMatchObject({ code: 'sync_failed' });
    expect(exitCodeOf(error)).toBe(EXIT.disk);
    expect(await (await put(node, '3')).json()).toMatchObject({ code: 'shutting_down' });
    for (const path of ['/livez', '/readyz']) expect((await fetch(node.clientUrl + path)).status).toBe(503);
  });
});

describe('a disk that fills up', () => {
  it('stops writes, but not reads, until there is space again', async () => {
    const disk = new Disk();
    const node = await serve(disk);
    await until('a write to succeed', () => put(node, '1'), { accept: ({ status }) => status === 200 });
    disk.mode = 'fills up';
    const refused = await put(node, '2');
    expect(refused.status).toBe(503);
    expect(await refused.json()).toMatchObject({ code: 'busy' });
    expect(await (await fetch(`${node.clientUrl}/v1/kv/a`)).json()).toMatchObject({ version: 1 });
    const ready = await fetch(`${node.clientUrl}/readyz`);
    expect([ready.status, await ready.text()]).toEqual([
      503,
      expect.stringContaining('space: no disk space'),
    ]);
    expect(await (await fetch(`${node.clientUrl}/livez?verbose`)).text()).toContain('no disk space');
    disk.mode = 'works';
    expect((await put(node, '3')).status).toBe(200);
  });
});

describe('a leader whose disk fills up', () => {
  it('hands leadership over to a node that has space, and writes continue', async () => {
    const ports = await freePorts(3);
    const members = new Map(ports.map((port, at) => [`n${at + 1}`, { host: '127.0.0.1', port }]));
    const disks = new Map([...members.keys()].map((id) => [id, new Disk()]));
    const noteOf = (): Note => {
      let note: Uint8Array | null = null;
      return { read: async () => note, write: async (bytes) => void (note = bytes) };
    };
    const servers = await Promise.all(
      [...members].map(([id, listenPeers]) => {
        const logStore = disks.get(id) as Disk;
        const parts = { logStore, snapshotStore: new MemorySnapshotStore(), note: noteOf() };
        return startServer({
          nodeId: id,
          members,
          listenPeers,
          dataDirectory: '/nowhere',
          openStorage: async () => ({ ...parts, close: async () => undefined }),
        });
      }),
    );
    try {
      const [first] = servers as [KvServer];
      await until('a write to succeed', () => put(first, '1'), { accept: ({ status }) => status === 200 });
      const leader = first.status()?.leader as string;
      (disks.get(leader) as Disk).mode = 'fills up';
      // A node whose disk is full cannot apply a write that it forwards, so ask for a redirect to the current leader.
      await until('a write to succeed', () => put(first, '2', { 'seaworthy-pass-on': 'false' }), {
        accept: ({ status }) => status === 200,
      });
      await first.ready();
      expect(first.status()?.leader).not.toBe(leader);
    } finally {
      await Promise.all(servers.map((each) => each.stop()));
    }
  });
});

describe('a disk that hangs', () => {
  it('makes the liveness check fail, although the process still responds', async () => {
    const clock = new VirtualClock();
    const disk = new Disk();
    const log = new MonitoredLogStore(disk, clock);
    const monitor = new NodeMonitor({
      clusterId: 'c',
      clock,
      stateMachine: new KvStateMachine(),
      findUrl: () => null,
    });
    monitor.log = log;
    const disks = (): boolean | undefined => monitor.liveness().find(({ name }) => name === 'disk')?.ok;
    await log.append({ hardState: null, entries: [] });
    clock.advance(60_000);
    expect([disks(), log.writes]).toEqual([true, 1]);
    disk.mode = 'hangs';
    void log.append({ hardState: null, entries: [] });
    clock.advance(20_000);
    expect([disks(), log.stalledMs]).toEqual([true, 20_000]);
    clock.advance(20_000);
    expect(disks()).toBe(false);
  });
});

describe('NodeMonitor', () => {
  it('is not ready before its Raft node has started, or while the server stops', () => {
    const clock = new VirtualClock();
    const monitor = new NodeMonitor({
      clusterId: 'c',
      clock,
      stateMachine: new KvStateMachine(),
      findUrl: () => null,
    });
    const failing = (): string[] =>
      monitor
        .readiness()
        .filter(({ ok }) => !ok)
        .map(({ name }) => name);
    expect(failing()).toEqual(['recovered', 'leader']);
    monitor.stopping = true;
    expect(failing()).toEqual(['recovered', 'leader', 'not-stopping']);
    expect(monitor.status(false)).toBeNull();
  });
});

describe('within', () => {
  it('returns true if the promise settles in time, and false at the timeout', async () => {
    const clock = new VirtualClock();
    expect(await within(clock, 10, Promise.resolve())).toBe(true);
    expect(await within(clock, 10, Promise.reject(new Error('no matter')))).toBe(true);
    const late = within(clock, 10, new Promise(() => undefined));
    clock.advance(10);
    expect(await late).toBe(false);
  });
});
