import { createClient } from '@seaworthy/client';
import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it, onTestFinished } from 'vitest';

import { EventLoop } from '../../../simulator/engine/world/event-loop.ts';
import { ComputerClock, ProcessClock } from '../../../simulator/engine/world/node-clock.ts';
import { ScriptedRun } from '../scripted-run.test.support.ts';
import type { StoreNode } from '../store-program.ts';

const ROUND_TRIP_MS = 100;

/** A client beside a follower, which keeps counting up a key and watches that key. */
async function besideFollower(size: number) {
  const run = await ScriptedRun.start({
    size,
    site: { regions: size, roundTripMs: ROUND_TRIP_MS, syncMs: 1 },
  });
  const { world } = run;
  const follower = world.nodes.findLast((node) => node !== world.leader) as StoreNode;
  const loop = new EventLoop(world.scheduler);
  world.placeBeside(loop, follower);
  loop.enter();
  const client = createClient({
    endpoints: world.nodes.map(({ host }) => `${host}:1`),
    discover: false,
    clock: new ProcessClock(new ComputerClock(world.scheduler, 0), loop),
    random: new SeededRandom(1),
    connectSocket: (url, handlers) => world.connect(0, loop, url, handlers).socket,
  });
  onTestFinished(() => client.close());
  const seen = { route: [] as string[], written: [] as number[], events: [] as number[] };
  client.on('connect', ({ node }) => seen.route.push(node));
  const write = async (): Promise<void> => {
    for (;;) seen.written.push((await client.append('key', '.')).revision);
  };
  const watch = async (): Promise<void> => {
    for await (const { revision } of client.watch({ key: 'key', since: 1 }).revisions())
      seen.events.push(revision);
  };
  // Both end with an error when the client is closed. An earlier error would keep the awaited writes from coming.
  void Promise.allSettled([write(), watch()]);
  const untilWritten = (more: number): Promise<void> => {
    const wanted = seen.written.length + more;
    return run.until(
      `${more} writes and their events`,
      () => seen.written.length >= wanted && seen.events.length >= wanted,
    );
  };
  return { run, follower, seen, untilWritten };
}

it('a client uses the follower of its region, except while that follower is cut off', async () => {
  const { run, follower, seen, untilWritten } = await besideFollower(3);
  const leader = run.world.leader?.id;
  await run.until('the client moves to the follower', () => seen.route.at(-1) === follower.id);
  await untilWritten(20);
  await run.isolate(follower.number);
  await run.pass(3000);
  expect(seen.route.at(-1)).toBe(leader);
  await untilWritten(20);
  run.faults.healAll();
  await run.until('the client returns to the follower', () => seen.route.at(-1) === follower.id);
  await untilWritten(20);
  expect(seen.route).toEqual([leader, follower.id, leader, follower.id]);
  const count = Math.min(seen.written.length, seen.events.length);
  expect(seen.events.slice(0, count)).toEqual(seen.written.slice(0, count));
});

it('a client stays with the leader of five regions, where a follower saves no round trip', async () => {
  const { run, seen, untilWritten } = await besideFollower(5);
  await untilWritten(60);
  expect(seen.route).toEqual([run.world.leader?.id]);
});
