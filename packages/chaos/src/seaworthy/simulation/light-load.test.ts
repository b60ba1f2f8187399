// Under light load, CPU time depends on the number of events, so these tests count events. Three servers run here with
// their real listeners, links and storage. The counts therefore include all background work, except the work of the
// daemon process itself.
import type { Socket } from 'node:net';

import { createClient, type Client } from '@seaworthy/client';
import { SeededRandom } from '@seaworthy/core/testing';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';

import type { Connections } from '../../simulator/engine/world/connections.ts';
import { EventLoop } from '../../simulator/engine/world/event-loop.ts';
import { ComputerClock, ProcessClock } from '../../simulator/engine/world/node-clock.ts';
import { ScriptedRun } from './scripted-run.test.support.ts';
import { CLIENT_PORT, type StoreNode } from './store-program.ts';

const SECONDS = 10;
const RATE = 20;
const MIB = 2 ** 20;

const events = { frames: 0, timers: 0, diskCalls: 0, connections: 0, replacedFiles: 0 };
type Events = typeof events;

let run: ScriptedRun;
let client: Client;
let clientLoop: EventLoop;
let uninstall: () => Promise<void>;

function onCall<Target extends object>(target: Target, method: keyof Target, count: () => void): void {
  const original = (target[method] as (...args: unknown[]) => unknown).bind(target);
  Object.assign(target, { [method]: (...args: unknown[]) => (count(), original(...args)) });
}

function countFrames(connections: Connections): void {
  const connect = connections.connect.bind(connections);
  vi.spyOn(connections, 'connect').mockImplementation((address): Socket => {
    const socket = connect(address);
    if (Number(address.port) === CLIENT_PORT) return socket;
    events.connections++;
    for (const method of ['_write', '_writev', 'push'] as const)
      onCall(socket, method, () => events.frames++);
    return socket;
  });
}

function countTimersAndFiles({ loop, disk }: StoreNode): void {
  const schedule = loop.schedule.bind(loop);
  loop.schedule = (source, delayMs, task) =>
    schedule(source, delayMs, () => {
      if (source === 'timers') events.timers++;
      task();
    });
  onCall(disk, 'rename', () => events.replacedFiles++);
  const open = disk.open.bind(disk);
  disk.open = async (path, mode) => {
    const file = await open(path, mode);
    // Do not count this sync. For a real file in this mode, the write itself performs the sync.
    if (mode === 'synced') onCall(file, 'datasync', () => events.diskCalls--);
    return file;
  };
}

function total(): Events {
  return {
    ...events,
    diskCalls: run.world.nodes.reduce((sum, { disk }) => sum + disk.calls, events.diskCalls),
  };
}

/** Runs `step` `count` times, and returns the mean number of events per step. */
async function perStep(count: number, step: () => Promise<void>): Promise<Events> {
  const before = total();
  for (let done = 0; done < count; done++) await step();
  const mean = total();
  for (const name of Object.keys(mean) as (keyof Events)[]) mean[name] = (mean[name] - before[name]) / count;
  return mean;
}

async function perRequest(request: () => Promise<unknown>): Promise<Events> {
  const step = async (): Promise<void> => {
    let isAnswered = false;
    clientLoop.schedule('client', 0, () => void request().then(() => (isAnswered = true)));
    await run.world.pass(1000 / RATE);
    expect(isAnswered, 'the request is answered').toBe(true);
  };
  // Warm up first, so that the transition from the previous load is not counted.
  await perStep(3 * RATE, step);
  return perStep(SECONDS * RATE, step);
}

beforeAll(async () => {
  const { sessionTtlMs, maxSessions, maxSessionAnswers } = INITIAL_SETTINGS;
  const sizes = { segmentBytes: MIB, spareBytes: MIB, chunkBytes: MIB };
  const limits = { sessionTtlMs, maxSessions, maxSessionAnswers, ...sizes };
  run = new ScriptedRun({ size: 3, hasConnections: true, compareEveryMs: 300_000, limits });
  const { nodes, scheduler } = run.world;
  const connections = run.world.connections as Connections;
  uninstall = connections.install();
  countFrames(connections);
  nodes.forEach(countTimersAndFiles);
  await run.settle();
  await run.pass(15_000);
  clientLoop = new EventLoop(scheduler);
  client = createClient({
    endpoints: [`http://${run.world.leader?.host}:${CLIENT_PORT}`],
    clock: new ProcessClock(new ComputerClock(scheduler, 0), clientLoop),
    random: new SeededRandom(1),
    discover: false,
  });
});

afterAll(() => uninstall());

function expectWithin(
  counted: Events,
  ranges: Record<'frames' | 'timers' | 'diskCalls', [number, number]>,
): void {
  expect(run.world.violation).toBeNull();
  expect.soft(counted).toMatchObject({ connections: 0, replacedFiles: 0 });
  // The lower limits are the numbers of events that Raft itself needs. These assertions fail if the test misses events.
  for (const [name, [least, budget]] of Object.entries(ranges)) {
    expect.soft(counted[name as keyof Events], name).toBeGreaterThanOrEqual(least);
    expect.soft(counted[name as keyof Events], name).toBeLessThanOrEqual(budget);
  }
}

it('a put stays within its budget of events', async () => {
  const counted = await perRequest(() => client.put('key', 'v'.repeat(256)));
  // Each node syncs its log, and then writes the watermark that records how far the log is durable.
  expectWithin(counted, { frames: [4, 5.5], timers: [0, 2], diskCalls: [3, 6.5] });
});

it('a get stays within its budget of events', async () => {
  const counted = await perRequest(() => client.get('key'));
  expectWithin(counted, { frames: [2, 4], timers: [0, 2], diskCalls: [0, 0.2] });
});

it('one second of idling stays within its budget of events', async () => {
  await run.pass(5_000);
  const counted = await perStep(SECONDS, () => run.world.pass(1000));
  // Heartbeats account for 40 frames, the keepalives between the followers for 4, and the readiness probes for 6.
  expectWithin(counted, { frames: [40, 51], timers: [10, 26], diskCalls: [0, 3] });
});
