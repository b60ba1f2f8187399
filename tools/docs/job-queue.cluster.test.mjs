import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freeBasePort, ManualPage, TestProcess, until } from '@seaworthy/test-support';
import { afterEach, expect, it } from 'vitest';

import { overHttp, QueueClient } from '../../packages/replica/examples/job-queue/client.mjs';

const MAIN = fileURLToPath(new URL('../../packages/replica/examples/job-queue/main.mjs', import.meta.url));
const IDS = ['a', 'b', 'c'];
const PATIENT = { attempts: 1000 };
const HOUR_MS = 3_600_000;

const running = new Map();
let directory;

afterEach(async () => {
  await Promise.all([...running.values()].map((member) => member.stop('SIGKILL')));
  await rm(directory, { recursive: true });
});

/** The member that announced itself as the leader of the highest term. */
function leader() {
  const output = [...running.values()].map(({ stdout }) => stdout).join('');
  return [...output.matchAll(/(\w) is leader in term (\d+)/g)].sort((x, y) => y[2] - x[2])[0]?.[1];
}

it('the job queue neither loses nor repeats a job when its leader is killed and loses its disk', async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-job-queue-'));
  const port = await freeBasePort(3, 100);
  const options = { cwd: directory, env: { ...process.env, PORT: String(port) } };
  const start = (id) => running.set(id, new TestProcess(process.execPath, [MAIN, id], options));
  const urlOf = (id) => `http://127.0.0.1:${port + IDS.indexOf(id)}`;
  const clientOf = (...ids) => new QueueClient(ids.map(urlOf).map(overHttp), PATIENT);
  IDS.forEach(start);

  const queue = clientOf(...IDS);
  await queue.inspect();
  const [sample] = ManualPage.read('../packages/replica/examples/job-queue/README.md').blocks('js');
  const source = sample.replace('7700, 7701, 7702', [port, port + 1, port + 2].join());
  const user = new TestProcess(process.execPath, ['--input-type=module', '-e', source], {
    cwd: dirname(MAIN),
  });
  expect([await user.exited(), user.output]).toEqual([0, 'send mail true\n']);

  await queue.enqueue('first');
  const first = await queue.claim(HOUR_MS);
  await expect(queue.enqueue(7)).rejects.toThrow(/payload/);
  await expect(queue.claim(-1)).rejects.toThrow(/visibilityMs/);
  expect((await fetch(`${urlOf('a')}/enqueue`, { method: 'POST', body: '{' })).status).toBe(400);

  const victim = await until('a leader', leader);
  const producer = clientOf(victim, ...IDS);
  const payloads = Array.from({ length: 30 }, (_, at) => `job ${at}`);
  await producer.enqueue('second');
  const writes = payloads.map((payload) => producer.enqueue(payload));
  await Promise.race(writes);
  await running.get(victim).stop('SIGKILL');
  await Promise.all(writes);

  await rm(join(directory, 'data/job-queue', victim), { recursive: true });
  start(victim);
  const returned = clientOf(victim);
  const { jobs } = await returned.inspect();
  expect(jobs.map(({ payload }) => payload).sort()).toEqual(['first', 'second', ...payloads].sort());
  expect((await returned.claim(HOUR_MS)).payload).toBe('second');
  expect([await returned.complete(first), await returned.complete(first)]).toEqual([true, false]);

  expect(await Promise.all([...running.values()].map((member) => member.stop()))).toEqual([0, 0, 0]);
});
