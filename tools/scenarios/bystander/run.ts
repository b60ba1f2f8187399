import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { withDeadline } from '@seaworthy/test-support';
import { forkProgram } from '@seaworthy/test-support/servers';

import { APIS, type Api } from '../clients/client.ts';
import {
  startBystander,
  startBystanders,
  type Bystander,
  type Bystanders,
  type Outcome,
} from './bystander.ts';
import { noCalls, record, type Calls } from './calls.ts';
import { CONNECT, MULTIPLEXED, type Client } from './clients.ts';
import { proxiedLink, shapedLink, UNSHAPED_HOST, type Link } from './links.ts';
import type { Load } from './loads.ts';
import { startStore, type StoreOptions } from './store.ts';

const FULL = { ttlMs: 5000, pauseMs: 200, timeoutMs: undefined, warmUpMs: 500, startOthers: forkBystanders };
const SHORT = { ttlMs: 10_000, pauseMs: 500, timeoutMs: 60_000, warmUpMs: 0, startOthers: startBystanders };
/**
 * In a short run, the link stays slow for at least this long, which exceeds the 7 s after which a call of the etcd API
 * times out.
 */
const MIN_SLOW_MS = 8000;
/**
 * The minimum number of calls of each kind. A bystander that is blocked until the lists end completes only two: one
 * before the lists, and one together with their last bytes.
 */
const MIN_ROUNDS = 3;

export interface Result {
  readonly load: Calls;
  readonly bystanders: readonly Outcome[];
}

/** Runs a load through `apis` on a new cluster, with the bystanders of all APIs beside it. */
export async function runLoad(
  load: Load,
  apis: readonly Api[],
  options: StoreOptions & { readonly short: boolean },
): Promise<Result> {
  const { ttlMs, pauseMs, timeoutMs, warmUpMs, startOthers } = options.short ? SHORT : FULL;
  const store = await startStore(load, options);
  const target = {
    host: '127.0.0.1',
    port: store.port,
    linePort: store.linePort,
    checkout: options.checkout,
    library: { discover: false, timeoutMs },
    listsRaw: true,
  };
  const served: readonly Api[] = options.etcd === undefined ? APIS : ['grpc', 'gateway'];
  const others = await startOthers(
    target,
    served.map((api) => ({ api, connection: 'other', ttlMs, pauseMs, valueBytes: load.valueBytes ?? 1 })),
  );

  const same: Bystander[] = [];
  let began = Infinity;
  const isStarved = (): boolean => same.some((bystander) => bystander.rounds() < MIN_ROUNDS);
  const isSlow = (): boolean => performance.now() - began < MIN_SLOW_MS || isStarved();
  let link: Link | undefined;
  if (load.mbit !== undefined)
    link = options.short ? await proxiedLink(target, load.mbit, isSlow) : shapedLink(target, load.mbit);

  const clients: Client[] = [];
  for (let index = 0; index < (load.clients ?? apis.length); index++) {
    const api = apis[index % apis.length] as Api;
    const client = await CONNECT[api](link?.target ?? target);
    clients.push(client);
    if (index < apis.length && MULTIPLEXED.includes(api))
      same.push(await startBystander(client, { api, connection: 'same', ttlMs, pauseMs, valueBytes: 1 }));
  }
  await delay(warmUpMs);

  const calls = noCalls();
  began = performance.now();
  for (const each of [...same, others]) each.begin();
  await load.run({ clients, call: (kind, call) => record(calls, kind, call) });
  if (link && isStarved())
    calls.failures.push('a bystander on the same connection waited for the end of the load');
  await delay(load.backgroundMs ?? 0);
  const bystanders = (await Promise.all([...same, others].map((each) => each.stop()))).flat();

  link?.close();
  for (const client of clients) await client.close();
  await store.stop();
  return { load: calls, bystanders };
}

async function forkBystanders(...[target, all]: Parameters<typeof startBystanders>): Promise<Bystanders> {
  const file = fileURLToPath(new URL('bystander-process.ts', import.meta.url));
  const { child } = await forkProgram(
    file,
    [JSON.stringify([{ ...target, host: UNSHAPED_HOST }, all])],
    process.execArgv,
  );
  return {
    begin: () => child.send('begin'),
    async stop() {
      child.send('stop');
      const [outcomes] = (await withDeadline('the bystanders', once(child, 'message'), {
        timeoutMs: 300_000,
      })) as [Outcome[]];
      child.disconnect();
      return outcomes;
    },
  };
}
