import { randomUUID } from 'node:crypto';
import { Journal } from './journal.ts';
import { Peer } from './rpc.ts';
import type { Methods, Operation, Outcome, Settings } from './types.ts';

const RPC_MS = 800;

/** The id is unique to one write, which orders concurrent writes that chose the same counter. */
type Version = { key: string; counter: number; id: string; value: unknown };

function newer(a: Version, b: Version): boolean {
  return a.counter === b.counter ? a.id > b.id : a.counter > b.counter;
}

/** Resolves to the first replies of a majority, or to undefined if too few arrive. */
function majority<Reply>(calls: readonly Promise<Reply | undefined>[]): Promise<Reply[] | undefined> {
  return new Promise((resolve) => {
    const replies: Reply[] = [];
    let open = calls.length;
    for (const call of calls) {
      void call.then((reply) => {
        if (reply !== undefined) replies.push(reply);
        if (replies.length > calls.length / 2) resolve([...replies]);
        if (--open === 0) resolve(undefined);
      });
    }
  });
}

/** Leaderless registers that follow the multi-writer algorithm of Attiya, Bar-Noy and Dolev. */
export function quorum(settings: Settings): Methods {
  const { self, bug } = settings;
  const others = settings.addresses
    .filter((_, index) => index !== self)
    .map((address) => new Peer(address, bug));
  const journal = new Journal<Version>(settings);
  const versions = new Map<string, Version>();
  const versionOf = (key: string): Version => versions.get(key) ?? { key, counter: 0, id: '', value: null };

  async function get({ key }: { key: string }): Promise<Version> {
    const version = versionOf(key);
    // A reader skips the repair if the replies agree, so each reply must be durable.
    await journal.durable();
    return version;
  }

  async function put(version: Version): Promise<boolean> {
    if (newer(version, versionOf(version.key))) {
      versions.set(version.key, version);
      journal.append(version);
      journal.compactIfLong(() => [...versions.values()]);
    }
    await journal.durable();
    return true;
  }

  async function spread(version: Version): Promise<boolean> {
    const remote = others.map(async (peer) => {
      const reply = await peer.call<boolean>('put', version, RPC_MS);
      return reply ?? (bug === 'quorum-counts-local-fallback' ? put(version) : undefined);
    });
    return (await majority([put(version), ...remote])) !== undefined;
  }

  async function invoke({ f, key, value }: Operation): Promise<Outcome> {
    const seen = await majority([
      get({ key }),
      ...others.map((peer) => peer.call<Version>('get', { key }, RPC_MS)),
    ]);
    if (!seen) return { type: 'fail', error: 'no quorum' };
    const latest = seen.reduce((best, version) => (newer(version, best) ? version : best));
    if (f === 'write') {
      const counter = bug === 'quorum-wall-clock-versions' ? Date.now() : latest.counter + 1;
      const stored = await spread({ key, counter, id: randomUUID(), value });
      return stored ? { type: 'ok' } : { type: 'info', error: 'no quorum' };
    }
    if (seen.some((version) => newer(latest, version))) {
      const repair = spread(latest);
      if (bug !== 'quorum-background-read-repair' && !(await repair))
        return { type: 'fail', error: 'no quorum' };
    }
    return { type: 'ok', value: latest.value };
  }

  journal.replay((version) =>
    versions.set(version.key, bug === 'quorum-counter-not-restored' ? { ...version, counter: 0 } : version),
  );
  return { invoke, get, put };
}
