import { VirtualClock } from '@seaworthy/core/testing';
import { logIndex, term } from '@seaworthy/core';
import {
  decodeChanges,
  encodeCommand,
  encodeTransaction,
  type Action,
  type Reply,
  type WatchRequest,
} from '@seaworthy/client/wire';
import { describe, expect, it } from 'vitest';

import { encodeLevel } from '../../machine/entries/level.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { Watches } from './watches.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const put = (key: string): Action => ({
  do: 'put',
  key: bytes(key),
  value: bytes('1'),
  lease: 0,
  previous: false,
});

function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const watches = new Watches(clock, machine);
  let index = 0;
  const enter = (data: Uint8Array): void =>
    void machine.apply([{ index: logIndex(++index), term: term(1), kind: 'command', data }]);
  const run = (...then: Action[]): void =>
    enter(encodeCommand({ op: 'txn', body: encodeTransaction({ if: [], then, else: [] }) }));
  /** Waits for changes of the key `quiet`. */
  const watch = (request: Partial<WatchRequest> = {}): Reply[] => {
    const replies: Reply[] = [];
    const range = { key: bytes('quiet'), end: null };
    const all: WatchRequest = { range, since: 2, waitMs: 30_000, previous: false, only: 'all', ...request };
    watches.watch(all, (reply) => replies.push(reply));
    return replies;
  };
  enter(encodeLevel(2));
  run(put('quiet'));
  return { clock, machine, run, watch };
}

/** The revisions in an answer, and the revision up to which it is complete. */
function told([reply]: readonly Reply[]): unknown {
  if (reply === undefined) return 'nothing yet';
  if (!reply.ok) return reply.refusal.code;
  const changes = decodeChanges(reply.answer.result ?? new Uint8Array(0));
  return { revisions: changes.map(({ item }) => item.modRevision), through: reply.answer.revision };
}

describe('a watch of one key', () => {
  it("receives the key's change, however many changes of other keys came first", () => {
    const { clock, run, watch } = setUp();
    const replies = watch();
    for (let round = 0; round < 25_000; round++) {
      run(put(`loud ${round % 10}`));
      if (round % 1_000 === 0) clock.runDeferred();
    }
    clock.runDeferred();
    expect(told(replies)).toBe('nothing yet');
    run(put('quiet'));
    clock.runDeferred();
    expect(told(replies)).toEqual({ revisions: [25_002], through: 25_002 });
  });

  it('gets no progress notification beyond changes that have not been examined yet', () => {
    const { clock, run, watch } = setUp();
    const replies = watch({ only: 'deletes' });
    // All of these changes are applied in one tick.
    run(put('quiet'));
    for (let round = 0; round < 25_000; round++) run(put(`loud ${round % 10}`));
    run({ do: 'delete', range: { key: bytes('quiet'), end: null }, previous: false });
    clock.runDeferred();
    expect(told(replies)).toEqual({ revisions: [25_003], through: 25_003 });
  });

  it('receives its change although earlier history is compacted', () => {
    const { clock, machine, run, watch } = setUp();
    const replies = watch();
    run(put('loud'));
    run(put('loud'));
    clock.runDeferred();
    run({ do: 'compact', revision: machine.revision });
    run(put('quiet'));
    clock.runDeferred();
    expect(told(replies)).toEqual({ revisions: [4], through: 4 });
  });
});
