import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { Backups } from '../service/backups.ts';
import { KvService } from '../service/kv-service.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { Headroom } from './headroom.ts';

const MIB = 1_048_576;

it('counts what work has reserved, until it fails', async () => {
  const headroom = new Headroom(512 * MIB, () => 200 * MIB);
  const work = headroom.withReservation(300 * MIB, () =>
    Promise.reject(new Error(String(headroom.isExhausted))),
  );
  await expect(work).rejects.toThrow('true');
  expect(headroom.isExhausted).toBe(false);
});

it('is exhausted by resident memory that no object accounts for', () => {
  const at = (resident: number): boolean =>
    new Headroom(
      512 * MIB,
      () => 200 * MIB,
      () => resident * MIB,
    ).isExhausted;
  expect([at(400), at(480)]).toEqual([false, true]);
});

it('begins as much work as memory allows, and once it has run out only the last few that wait, one by one', async () => {
  let used = 100 * MIB;
  const headroom = new Headroom(512 * MIB, () => used);
  let [running, most] = [0, 0];
  const work = async (): Promise<string> => {
    most = Math.max(most, ++running);
    await Promise.resolve();
    running--;
    return 'done';
  };
  const ask = (): Promise<string | null> => headroom.withReservation(100 * MIB, work);
  const early = Array.from({ length: 30 }, ask);
  used = 450 * MIB;
  const late = ask();
  const expected = Array.from({ length: 31 }, (_, at) => (at < 2 || (at >= 14 && at < 30) ? 'done' : null));
  expect([await Promise.all([...early, late]), most]).toEqual([expected, 2]);
});

it('allows a backup of a store that fills the memory by itself', () => {
  const headroom = new Headroom(512 * MIB, () => 450 * MIB);
  expect([400, 200].map((store) => headroom.isExhaustedBeside(store * MIB))).toEqual([false, true]);
});

it('ends open backups when memory runs out, and says so once', async () => {
  const clock = new VirtualClock();
  const stateMachine = new KvStateMachine();
  const options = { stateMachine, clock, limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS };
  const service = new KvService({ ...options, findUrl: () => null });
  service.attach(new FakeNode(stateMachine, clock));
  const backups = new Backups(service, stateMachine, clock, new SeededRandom(1));
  let [used, ends] = [100 * MIB, 0];
  backups.limitBy(new Headroom(512 * MIB, () => used), () => ends++);
  clock.advance(1_000);
  const id = (await backups.begin({ door: 'http', from: '127.0.0.1:1' }, true))?.id ?? '';
  clock.advance(1_000);
  expect(await backups.read(id, 0)).toBeInstanceOf(Uint8Array);
  used = 450 * MIB;
  clock.advance(1_000);
  expect([await backups.read(id, 0), ends]).toEqual([undefined, 1]);
});
