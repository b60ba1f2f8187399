import { setTimeout as sleep } from 'node:timers/promises';
import { Conditions } from './conditions.ts';
import { Journal } from './journal.ts';
import { Peer } from './rpc.ts';
import type { Methods, Operation, Outcome, Settings, Status } from './types.ts';

const HEARTBEAT_MS = 100;
const FAILOVER_MS = 900;
const RPC_MS = 1000;
const REQUEST_MS = 1500;

type Entry = { key: string; value: unknown };
/** It replaces the log from `start` on, as one record, so that a change of epoch is atomic. */
type Update = { epoch: number; start: number; entries: Entry[]; committed: number };
type Stored = Update | { promised: number };
type JoinReply = { promised: number; state?: { logEpoch: number; length: number; entries: Entry[] } };
type ShipReply = { promised: number; ok: boolean; length: number };
type Backup = { round: number; reachable: boolean };

/**
 * Append-only lists on three nodes, with view changes as in Viewstamped Replication.
 * The primary of an epoch is the node whose index is the epoch modulo the number of nodes.
 */
export function primaryBackup(settings: Settings): Methods {
  const { self, bug } = settings;
  const nodes = settings.addresses.map((address) => new Peer(address));
  const others = nodes.filter((_, index) => index !== self);
  const journal = new Journal<Stored>(settings);
  const conditions = new Conditions();
  const log: Entry[] = [];
  const offsets = new Map<string, number[]>();
  let promised = 0;
  let logEpoch = 0;
  let committed = 0;
  let primary: number | undefined;
  let backups: Backup[] = [];
  let readRound = 0;
  let failoverAt = 0;

  const leads = (epoch: number): boolean => primary === self && promised === epoch;

  function postponeFailover(): void {
    failoverAt = performance.now() + FAILOVER_MS * (1 + Math.random());
  }

  function apply(update: Update): void {
    for (const { key } of log.splice(update.start)) offsets.get(key)?.pop();
    for (const entry of update.entries) {
      const list = offsets.get(entry.key) ?? [];
      list.push(log.push(entry) - 1);
      offsets.set(entry.key, list);
    }
    logEpoch = update.epoch;
    committed = Math.min(Math.max(committed, update.committed), log.length);
  }

  function store(update: Update): void {
    apply(update);
    journal.append(update);
  }

  function promise(epoch: number): void {
    if (epoch <= promised) return;
    promised = epoch;
    primary = undefined;
    journal.append({ promised });
    journal.flush();
    postponeFailover();
    conditions.notify();
  }

  function join({ epoch, start }: { epoch: number; start: number }): JoinReply {
    if (epoch <= promised) return { promised };
    promise(epoch);
    return { promised, state: { logEpoch, length: log.length, entries: log.slice(start) } };
  }

  function ship(update: Update): ShipReply {
    promise(update.epoch);
    if (update.epoch < promised) return { promised, ok: false, length: 0 };
    primary = update.epoch % nodes.length;
    postponeFailover();
    // Of a log from an earlier epoch, only the committed part is known to match the primary's log.
    const shared = logEpoch === update.epoch ? log.length : committed;
    if (update.start > shared) return { promised, ok: false, length: shared };
    if (logEpoch !== update.epoch || update.start + update.entries.length > log.length) store(update);
    journal.flush();
    return { promised, ok: true, length: log.length };
  }

  async function replicate(peer: Peer, backup: Backup): Promise<void> {
    const epoch = promised;
    let start = log.length;
    while (leads(epoch)) {
      const round = readRound;
      // One backup completes a majority only if the primary's own copy is durable.
      journal.flush();
      const update: Update = { epoch, start, entries: log.slice(start), committed };
      const reply = await peer.call<ShipReply>('ship', update, RPC_MS + update.entries.length);
      if (reply) promise(reply.promised);
      if (!leads(epoch)) return;
      backup.reachable = reply !== undefined;
      if (reply?.ok) {
        committed = Math.max(committed, reply.length);
        backup.round = round;
      }
      conditions.notify();
      if (!reply) await sleep(HEARTBEAT_MS);
      start = Math.min(reply?.length ?? Infinity, log.length);
      if (reply?.ok) await conditions.wait(() => start < log.length || round < readRound, HEARTBEAT_MS);
    }
  }

  function takeOver(): void {
    let epoch = promised + 1;
    while (epoch % nodes.length !== self) epoch++;
    promise(epoch);
    const start = committed;
    for (const peer of others) {
      void peer.call<JoinReply>('join', { epoch, start }, 2 * RPC_MS).then((reply) => {
        if (reply) promise(reply.promised);
        if (!reply?.state || promised !== epoch || logEpoch === epoch) return;
        const { state } = reply;
        const ahead = state.logEpoch === logEpoch ? state.length > log.length : state.logEpoch > logEpoch;
        const adopt = ahead && bug !== 'pb-promotes-lagging-backup';
        store({ epoch, start, entries: adopt ? state.entries : log.slice(start), committed });
        primary = self;
        backups = others.map((other) => {
          const backup = { round: 0, reachable: true };
          void replicate(other, backup);
          return backup;
        });
      });
    }
  }

  function list(key: string, end: number): Outcome {
    const visible = (offsets.get(key) ?? []).filter((offset) => offset < end);
    return { type: 'ok', value: visible.map((offset) => log[offset]?.value) };
  }

  async function read(key: string): Promise<Outcome> {
    if (bug === 'pb-dirty-read') return list(key, log.length);
    const epoch = promised;
    const round = ++readRound;
    conditions.notify();
    const confirmed = (): boolean => backups.some((backup) => backup.round >= round);
    await conditions.wait(() => !leads(epoch) || confirmed(), REQUEST_MS);
    return leads(epoch) && confirmed()
      ? list(key, committed)
      : { type: 'fail', error: 'no backup confirmed' };
  }

  async function submit({ f, key, value }: Operation): Promise<Outcome> {
    if (primary !== self) return { type: 'fail', error: 'not the primary' };
    if (f === 'read') return read(key);
    const epoch = promised;
    const start = log.length;
    store({ epoch, start, entries: [{ key, value }], committed });
    conditions.notify();
    const replicated = (): boolean =>
      committed > start || (bug === 'pb-acknowledges-alone' && backups.every(({ reachable }) => !reachable));
    await conditions.wait(() => !leads(epoch) || replicated(), REQUEST_MS);
    return leads(epoch) && replicated() ? { type: 'ok' } : { type: 'info', error: 'no backup confirmed' };
  }

  function route(op: Operation): Promise<Outcome | undefined> {
    const target = primary === undefined || primary === self ? undefined : nodes[primary];
    return target ? target.call<Outcome>('submit', op, REQUEST_MS + 500) : submit(op);
  }

  async function invoke(op: Operation): Promise<Outcome> {
    let outcome = await route(op);
    if (!outcome && bug === 'pb-forward-retried') {
      const retried = await route(op);
      if (retried?.type === 'ok') outcome = retried;
    }
    return outcome ?? { type: 'info', error: 'no reply' };
  }

  journal.replay((item) => {
    if ('promised' in item) promised = item.promised;
    else apply(item);
  });
  if (bug === 'pb-truncates-to-commit-point-at-start')
    store({ epoch: logEpoch, start: committed, entries: [], committed });
  postponeFailover();
  setInterval(() => {
    if (primary !== self && performance.now() >= failoverAt) takeOver();
  }, 20);

  const status = (): Status => ({ role: primary === self ? 'leader' : 'follower', term: promised });
  return { invoke, submit, join, ship, status };
}
