// A seeded search for requests within the limits that kill a node. A trial fills one node with keys and other state,
// runs every load beside another one, and restarts the node. The seed decides the sizes and the combinations. The node
// may refuse whatever it cannot afford, but it must stay up, answer a small read after each step, and start again.
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { inMib, until, withDeadline } from '@seaworthy/test-support';
import { HttpClient } from '@seaworthy/test-support/clients';

import { LimitedServer } from '../clients/server.mjs';
import { Clients, type Target } from './clients.ts';
import { deletion, LOADS } from './loads.ts';
import { Sizes } from './sizes.ts';
import type { Step } from './step.ts';
import { keys, STORES } from './stores.ts';

export interface TrialOptions {
  readonly image: string;
  readonly bundle: string;
  /** The program `node`. */
  readonly node: string;
  readonly mebibytes: number;
  readonly directory: string;
  readonly seed: number;
  /** After this time, the clients of a step abandon their requests. */
  readonly stepMs: number;
  readonly say: (text: string) => void;
}

type NamedStep = readonly [name: string, step: Step];

/** Filling the quota with the smallest keys takes longer than any other step. */
const STEPS_OF_FILLING = 5;

/** Throws if the node has died, or has stopped answering. */
export async function runTrial({ seed, stepMs, say, ...options }: TrialOptions): Promise<void> {
  const sizes = new Sizes(seed);
  const [secretFile, password] = [join(options.directory, 'secret'), randomBytes(16).toString('hex')];
  await writeFile(secretFile, password);
  const flags = ['--secret-file', secretFile, '--root-password-file', secretFile];
  const server = await LimitedServer.start({ ...options, isEncrypted: false, flags });

  const play = async (steps: readonly NamedStep[], limitMs = stepMs): Promise<void> => {
    const planned = steps.map(([name, step]) => ({ name, ...step(sizes), clients: new Clients(target) }));
    for (const { name, drawn } of planned) say(`${name} ${JSON.stringify(drawn)}`);
    const finished = Promise.all(planned.map(({ run, clients }) => run(clients)));
    try {
      await Promise.race([finished, delay(limitMs, undefined, { ref: false })]);
    } finally {
      await Promise.all(planned.map(({ clients }) => clients.close()));
      // A dead node is the more useful explanation of a failed request.
      await server.peakBytes();
    }
    await untilAnswered(server, target);
    const outcomes = planned.map(({ clients }) => JSON.stringify(Object.fromEntries(clients.outcomes)));
    say(`  ${outcomes.join(' ')}, peak ${inMib(await server.peakBytes())}`);
  };

  let target: Target;
  try {
    target = await logIn(server.address, password);
    // Whatever comes first may take the whole quota, so the keys have a turn at each position.
    const stores = sizes.shuffled([
      ...sizes.shuffled(Object.entries(STORES)).slice(0, 2),
      ['keys', keys] as const,
    ]);
    for (const store of stores) await play([store], store[1] === keys ? STEPS_OF_FILLING * stepMs : stepMs);
    const loads = sizes.shuffled(Object.entries(LOADS));
    while (loads.length > 0) await play(loads.splice(0, 2));
    // A restart either restores a snapshot, or applies the log again.
    if (sizes.oneOf([false, true])) await play([['snapshot', snapshot]]);
    await server.restart();
    say('restarted');
    target = { ...target, etcdToken: await authenticate(server.address.port, password) };
    await play([['deletion', deletion]]);
  } finally {
    server.remove();
  }
}

const snapshot: Step = () => ({
  drawn: {},
  run: (clients) => clients.send(1, 1, () => clients.grpc().call('etcdserverpb.Maintenance/Defragment')),
});

async function logIn(address: Pick<Target, 'port' | 'linesPort'>, password: string): Promise<Target> {
  const authorization = `Basic ${Buffer.from(`root:${password}`).toString('base64')}`;
  const { token } = await post(address.port, { authorization }, '/v1/tokens', { user: 'root' });
  return { ...address, token, etcdToken: await authenticate(address.port, password) };
}

async function authenticate(port: number, password: string): Promise<string> {
  return (await post(port, {}, '/v3/auth/authenticate', { name: 'root', password })).token;
}

function post(
  port: number,
  headers: Record<string, string>,
  path: string,
  body: object,
): Promise<{ token: string }> {
  const http = new HttpClient(`127.0.0.1:${port}`, headers);
  return withDeadline(path, http.post<{ token: string }>(path, body)).finally(() => http.close());
}

/** Abandoned work may still be running, so the node may be busy at first, or die only now. */
async function untilAnswered(server: LimitedServer, { port, token }: Target): Promise<void> {
  const read = (): Promise<unknown> =>
    post(port, { authorization: `Bearer ${token}` }, '/v1/txn', { then: [{ get: 'small' }] });
  const check = (): Promise<unknown> => read().catch(() => server.peakBytes().then(() => undefined));
  await until('the node to answer a small read', check);
}
