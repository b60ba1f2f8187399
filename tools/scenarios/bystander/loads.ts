import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { APIS, type Api } from '../clients/client.ts';
import type { Client } from './clients.ts';

export interface LoadContext {
  /** The load's clients, spread evenly over its APIs. */
  readonly clients: readonly Client[];
  readonly call: (kind: string, call: () => Promise<unknown>) => Promise<void>;
}

/** Describes `count` puts. The function returns the key and the value size of each put. */
export type Puts = readonly [count: number, put: (index: number) => readonly [string, number]];

export interface Load {
  /** The APIs of each run, unless `--api` names others. */
  readonly runs: readonly (readonly Api[])[];
  /** The APIs that support the load's operations. Default: all. */
  readonly apis?: readonly Api[];
  readonly nodes?: number;
  readonly flags?: readonly string[];
  /** The number of clients. Default: one for each API of the run. */
  readonly clients?: number;
  /** The rate of the link that the load's clients share, in Mbit/s. */
  readonly mbit?: number;
  /** The size of the value that bystanders on other connections get. */
  readonly valueBytes?: number;
  /** How long the server may go on working after its last answer. */
  readonly backgroundMs?: number;
  readonly data: readonly Puts[];
  readonly run: (context: LoadContext) => Promise<unknown>;
}

/** gRPC gets a run of its own, as it does with etcd. The other APIs share a run to save time. */
const GRPC_AND_OTHERS: Api[][] = [['grpc'], APIS.filter((api) => api !== 'grpc')];

export const LOADS: Record<string, Load> = {
  lists: { ...lists(10, 2500), mbit: 20, runs: APIS.map((api) => [api]) },
  readers: { ...readers(150, 1500), mbit: 100, runs: GRPC_AND_OTHERS },
  compaction: { ...compaction(50_000), nodes: 3, backgroundMs: 4000, runs: [['grpc'], ['native']] },
  watches: { ...watches(2000, 200_000), runs: GRPC_AND_OTHERS },
  defrag: { ...defrag(40_000), backgroundMs: 4000, runs: [['grpc']] },
};

export const SHORT_LOADS: Record<string, Load> = {
  lists: { ...lists(10, 2500), mbit: 20, runs: [['grpc']] },
  // These loads share a server, because starting a server takes longer than running them.
  others: { ...inTurn(lists(1, 600), watches(50, 2000), compaction(500), defrag(100)), runs: [APIS] },
};

type Work = Omit<Load, 'runs'>;

function inTurn(...works: Work[]): Work {
  return {
    data: works.flatMap(({ data }) => data),
    async run(context) {
      for (const { run } of works) await run(context);
    },
  };
}

function lists(each: number, keys: number): Work {
  return {
    data: [[keys, (index) => [`data/${index}`, 2000]]],
    run: ({ clients, call }) =>
      Promise.all(
        clients.map(async (client, position) => {
          await delay(20 * position);
          await times(each, () => call('list', async () => assert.equal(await client.list('data/'), keys)));
        }),
      ),
  };
}

function readers(clients: number, keys: number): Work {
  return {
    ...lists(1, keys),
    clients,
    flags: ['--memory-bytes', String(512 * 2 ** 20)],
    valueBytes: 100_000,
  };
}

/** The deleted keys lie between old versions of other keys, and the history still needs them after the compaction. */
function compaction(keys: number): Work {
  return {
    data: [
      [
        2 * keys,
        (index) =>
          index % 2 === 0 ? [`jobs/${String(index).padStart(6, '0')}`, 40] : [`status/${index % 100}`, 1000],
      ],
    ],
    async run({ clients, call }) {
      for (const client of clients) {
        let revision = 0;
        await call('put', async () => (revision = await client.put('mark', 'x')));
        await call('delete', () => client.deleteRange('jobs/'));
        await call('compact', () => client.compact(revision));
      }
    },
  };
}

/** Each watched key changes once, at the end of the history, so its event shows that the watch has caught up. */
function watches(count: number, changes: number): Work {
  return {
    data: [
      [changes, (index) => [`busy/${index % 1000}`, 40]],
      [count, (index) => [`quiet/${index}`, 40]],
    ],
    run: ({ clients, call }) =>
      times(count, (index) => {
        const client = clients[index % clients.length];
        assert.ok(client);
        return call(
          'watch',
          () =>
            new Promise((onValue, onError) => {
              client.watch(`quiet/${index}`, { since: 2, onValue, onError }).catch(onError);
            }),
        );
      }),
  };
}

function defrag(keys: number): Work {
  return {
    apis: ['grpc', 'gateway'],
    data: [[keys, (index) => [`junk/${index}`, 10_000]]],
    async run({ clients, call }) {
      for (const client of clients) {
        if (client.defragment === undefined) continue;
        await call('delete', () => client.deleteRange('junk/'));
        await call('compact', async () => client.compact(await client.put('mark', 'x')));
        await call('defrag', client.defragment.bind(client));
      }
    },
  };
}

function times(count: number, work: (index: number) => Promise<void>): Promise<unknown> {
  return Promise.all(Array.from({ length: count }, (_, index) => work(index)));
}
