import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { Journal } from './disk.ts';
import { linksOf } from './network.ts';
import type { Methods, Settings } from './types.ts';

const FIRST_PHASE_MS = 200;
const CALL_TIMEOUT_MS = 2000;
const CHANGE_TIMEOUT_MS = 3000;
/** A node is regarded as up for this long after its last reply. */
const UP_MS = 3000;

/** `changes` has the id of the last change of each node, so that a retry does not apply one twice. */
type State = { value: unknown; changes: Record<number, string> };
type Slot = { key: string; promised: number; accepted: number; state: State };
type Proposal = { key: string; ballot: number; state?: State };
type Vote = { granted: boolean; slot: Slot };
type Result<Value> = { changed: boolean; value: Value | null };
/** Returns the new value, or `undefined` to keep the current one. */
type Update<Value> = (current: Value | null) => Value | undefined;
/** What the attempts of one change share. */
type Attempts = { waitMs: number; highest: number; countPromise?: (vote: Vote | undefined) => void };

export interface Registers {
  readonly methods: Methods;
  /** Updates a register atomically. Resolves with `undefined` if the outcome is unknown. */
  change<Value>(key: string, update: Update<Value>): Promise<Result<Value> | undefined>;
}

/** Linearizable registers on three nodes without a leader, after CASPaxos. */
export function registers(settings: Settings): Registers {
  const { self, addresses, dataDir, bug } = settings;
  const links = [...linksOf(settings).values()];
  const file = new Journal<Slot>(join(dataDir, 'registers'));
  const slots = new Map(file.recover().map((slot) => [slot.key, slot]));
  const lastChange = new Map<string, Promise<unknown>>();

  const slotOf = (key: string): Slot =>
    slots.get(key) ?? { key, promised: 0, accepted: 0, state: { value: null, changes: {} } };

  /** The acceptor. A proposal without a state is a prepare request, and one with a state an accept request. */
  function propose({ key, ballot, state }: Proposal): Vote {
    const old = slotOf(key);
    if (ballot < old.promised) return { granted: false, slot: old };
    const slot = state ? { key, promised: ballot, accepted: ballot, state } : { ...old, promised: ballot };
    if (state && bug === 'promise-pruned') slot.promised = 0;
    file.append([slot]);
    slots.set(key, slot);
    if (!state && bug === 'quorum-promise-reports-last-seen-ballot')
      return { granted: true, slot: { ...slot, accepted: old.promised } };
    return { granted: true, slot };
  }

  /** Resolves with the slots of a majority that granted the proposal, or with `undefined`. */
  async function phase(proposal: Proposal, attempts: Attempts): Promise<Slot[] | undefined> {
    // The local vote is stored first, so that this node never uses a ballot twice.
    const own = propose(proposal);
    if (!own.granted) return undefined;
    let timer: NodeJS.Timeout | undefined;
    const majority = await new Promise<Slot[] | undefined>((resolve) => {
      let missing = links.length;
      const count = (vote: Vote | undefined): void => {
        if (vote) attempts.highest = Math.max(attempts.highest, vote.slot.promised);
        if (vote?.granted) resolve([own.slot, vote.slot]);
        else if (vote || --missing === 0) resolve(undefined);
      };
      if (!proposal.state) attempts.countPromise = count;
      for (const link of links) {
        void link.call<Vote>('propose', proposal, CALL_TIMEOUT_MS).then((vote) => {
          if (bug === 'late-promise-counted' && !proposal.state) attempts.countPromise?.(vote);
          else count(vote);
        });
      }
      timer = setTimeout(() => {
        const isUp = links.some((link) => performance.now() - link.heardAt < UP_MS);
        if (bug === 'quorum-of-nodes-thought-up' && isUp) return resolve([own.slot]);
        attempts.waitMs *= 2;
        resolve(undefined);
      }, attempts.waitMs);
    });
    clearTimeout(timer);
    return majority;
  }

  async function run<Value>(key: string, update: Update<Value>, deadline: number) {
    let id = randomUUID();
    const attempts: Attempts = { waitMs: FIRST_PHASE_MS, highest: 0 };
    for (let attempt = 0; performance.now() < deadline; attempt++) {
      if (attempt > 0) await sleep(Math.random() * Math.min(10 * attempt, 100));
      const highest = Math.max(attempts.highest, slotOf(key).promised, slotOf(key).accepted);
      const ballot = (Math.floor(highest / addresses.length) + 1) * addresses.length + self;
      const promises = await phase({ key, ballot }, attempts);
      if (!promises) continue;
      let { state } = promises.reduce((a, b) => (b.accepted > a.accepted ? b : a));
      const value = state.changes[self] === id ? undefined : update(state.value as Value | null);
      if (value !== undefined) state = { value, changes: { ...state.changes, [self]: id } };
      const { waitMs } = attempts;
      if (await phase({ key, ballot, state }, attempts)) {
        return { changed: state.changes[self] === id, value: state.value as Value | null };
      }
      if (bug === 'quorum-timed-out-change-repeated' && attempts.waitMs > waitMs) id = randomUUID();
    }
    return undefined;
  }

  return {
    methods: { propose },
    change(key, update) {
      const deadline = performance.now() + CHANGE_TIMEOUT_MS;
      // Each node runs one change of a key at a time.
      const result = Promise.resolve(lastChange.get(key)).then(() => run(key, update, deadline));
      lastChange.set(key, result);
      return result;
    },
  };
}
