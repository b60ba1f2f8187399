import { expect, it } from 'vitest';

import { pauseFor } from '../../../../../util/pause-for.ts';
import { useVirtualTime } from '../../../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Service } from '../model/compose-model.ts';
import type { NodePorts } from '../network/choose-ports.ts';
import { GuessedPorts } from './guessed-ports.ts';
import { IdleWatch } from './idle-watch.ts';

useVirtualTime();

/** Every service has port 3000, which is a guess unless it has `expose`. Clients connect to `api`. */
function guessesFor(services: Record<string, Service>): GuessedPorts {
  const named = [{ name: 'client', port: 3000, protocol: 'tcp', published: 1 } as const];
  const ports = Object.entries(services).map(([id, { expose }]): [string, NodePorts] => [
    id,
    { named, all: named, isGuessed: expose === undefined },
  ]);
  return new GuessedPorts({ services }, new Map(ports), ['api']);
}

it('GuessedPorts waits longest for the port of a service that other services need', () => {
  const environment = { CACHE_URL: 'redis://cache/0', QUEUE_HOST: 'queue' };
  const api = { image: 'app', command: ['serve', 'worker'], environment };
  const guesses = guessesFor({
    api: { ...api, expose: [3000], depends_on: ['db'] },
    twin: api,
    db: { image: 'db' },
    cache: { image: 'cache' },
    queue: { image: 'queue' },
    other: { image: 'other' },
    worker: { image: 'app', command: ['work'] },
  });
  const seconds = ['twin', 'db', 'cache', 'queue', 'other', 'worker'].map(
    (id) => (guesses.patienceWith(id)?.idleMs ?? 0) / 1000,
  );
  expect(seconds).toEqual([30, 30, 30, 30, 10, 3]);
});

it("GuessedPorts shortens the wait for a worker's port once another service with the same image listens", () => {
  const guesses = guessesFor({
    api: { image: 'nginx', expose: [3000], depends_on: ['app'] },
    app: { image: 'app', command: ['serve'] },
    worker: { image: 'app', command: ['work'] },
  });
  expect(guesses.patienceWith('worker')?.idleMs).toBe(10_000);
  guesses.confirm('app');
  expect(guesses.patienceWith('worker')?.idleMs).toBe(3000);
});

it('GuessedPorts gives up on no port until clients can reach a node', () => {
  const guesses = guessesFor({ api: { image: 'app' }, db: { image: 'db', expose: [3000] }, worker: {} });
  expect([guesses.patienceWith('api'), guesses.patienceWith('worker')]).toEqual([undefined, undefined]);
  guesses.confirm('api');
  expect(guesses.patienceWith('worker')).toBeDefined();
});

it.each([
  ['waits', true, () => ['1 Ssl 00:00:01 node']],
  ['has health checks', true, (look: number) => ['1 S 00:00:01 node', `${look + 2} R 00:00:00 check`]],
  ['computes', false, (look: number) => [`1 Ssl 00:00:0${look} java`]],
  ['pauses in its script', false, () => ['1 S 00:00:00 sh start.sh', '2 S 00:00:00 sleep 20']],
])('IdleWatch decides whether a container is idle: it %s (%s)', async (_, isIdle, processesAt) => {
  let look = 0;
  const watch = new IdleWatch('container', async () => processesAt(look++));
  while (look < 3) await watch.idleMs().then(() => pauseFor(1000));
  expect((await watch.idleMs()) >= 1000).toBe(isIdle);
});
