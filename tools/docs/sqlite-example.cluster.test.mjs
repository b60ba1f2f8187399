import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freeBasePort, TestProcess, until } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

const MAIN = fileURLToPath(new URL('../../packages/replica/examples/sqlite/main.mjs', import.meta.url));
const IDS = ['a', 'b', 'c'];

it('the SQLite example keeps each row exactly once through a kill, a snapshot restore and the loss of a disk', async ({
  onTestFinished,
}) => {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-sqlite-'));
  const port = await freeBasePort(3, 100);
  const options = { cwd: directory, env: { ...process.env, PORT: String(port) } };
  const running = new Map();
  onTestFinished(async () => {
    await Promise.all([...running.values()].map((member) => member.stop('SIGKILL')));
    await rm(directory, { recursive: true });
  });
  const start = (id) => running.set(id, new TestProcess(process.execPath, [MAIN, id], options));
  const ask = async (id, method, path) => {
    const response = await fetch(`http://127.0.0.1:${port + IDS.indexOf(id)}${path}`, { method });
    return { status: response.status, body: await response.json() };
  };
  const ticketsOf = (id) =>
    until(
      `the tickets of ${id}`,
      async () => {
        const { status, body } = await ask(id, 'GET', '/tickets');
        return status === 200 ? body : undefined;
      },
      { retryOnError: true },
    );
  const sell = async (id, seat) => (await ask(id, 'POST', `/sell?seat=${seat}&buyer=${id}`)).status;

  IDS.forEach(start);
  await Promise.all(IDS.map(ticketsOf));
  const rivals = await Promise.all(IDS.flatMap((id) => ['A1', 'A2'].map((seat) => sell(id, seat))));
  expect(rivals.sort()).toEqual([200, 200, 409, 409, 409, 409]);
  expect((await ask('a', 'POST', '/sell?seat=A3')).status).toBe(400);
  expect((await ask('a', 'POST', '/toString')).status).toBe(400);
  expect((await ask('b', 'POST', '/refund?seat=A2')).body.rows).toHaveLength(1);

  for (const [at, source] of ['log', 'snapshot', 'peers'].entries()) {
    if (source === 'snapshot') expect((await ask('c', 'POST', '/snapshot')).status).toBe(200);
    expect(await sell('c', `B${at}`)).toBe(200);
    await running.get('c').stop('SIGKILL');
    if (source === 'peers') await rm(join(directory, 'data/sqlite/c'), { recursive: true });
    start('c');
    const tickets = await ticketsOf('c');
    expect(tickets).toHaveLength(at + 2);
    expect(tickets).toEqual(await ticketsOf('a'));
  }
  expect(await Promise.all([...running.values()].map((member) => member.stop()))).toEqual([0, 0, 0]);
});
