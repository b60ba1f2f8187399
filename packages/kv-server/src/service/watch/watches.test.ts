import {
  DEFAULT_LIMITS,
  decodeChanges,
  encodeCommand,
  encodeTransaction,
  encodeWatch,
  type Action,
  type Reply,
  type WatchRequest,
} from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it, vi } from 'vitest';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { KvService } from '../kv-service.ts';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));

function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: () => null,
  });
  const node = new FakeNode(machine, clock);
  service.attach(node);
  clock.runDeferred();
  const send = (request: Parameters<typeof encodeCommand>[0]): Reply[] => {
    const replies: Reply[] = [];
    service.execute(encodeCommand(request), (reply) => replies.push(reply), { caller: 'trusted' });
    return replies;
  };
  const run = (...then: Action[]): void => {
    send({ op: 'txn', body: encodeTransaction({ if: [], then, else: [] }) });
    clock.runDeferred();
  };
  const put = (key: string, value: string): Action => ({
    do: 'put',
    key: bytes(key),
    value: bytes(value),
    lease: 0,
    previous: false,
  });
  const remove = (key: string): Action => ({
    do: 'delete',
    range: { key: bytes(key), end: null },
    previous: false,
  });
  const watch = (request: Partial<WatchRequest> = {}): Reply[] => {
    const range = { key: bytes('a'), end: bytes('b') };
    const all = { range, since: 0, waitMs: 500, previous: false, only: 'all' as const, ...request };
    return send({ op: 'watch', body: encodeWatch(all) });
  };
  return { clock, machine, node, service, run, put, remove, watch };
}

/** The revision up to which a watch was answered, and its changes as text. */
function told([reply]: readonly Reply[]): string {
  if (reply === undefined) return 'waits';
  if (!reply.ok) return `${reply.refusal.code} ${reply.refusal.since ?? ''}`.trim();
  const text = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString();
  const changes = decodeChanges(reply.answer.result ?? new Uint8Array(0)).map(
    ({ item, previous }) =>
      `${text(item.key)}${item.version === 0 ? '-' : `=${text(item.value)}`}` +
      (previous === null ? '' : `(${text(previous.value)})`) +
      `@${item.modRevision}`,
  );
  return [`${reply.answer.revision}:`, ...changes].join(' ');
}

describe('a watch', () => {
  it('receives both future and past changes in its range', () => {
    const { run, put, remove, watch } = setUp();
    const [all, one, other] = [watch(), watch({ range: { key: bytes('a2'), end: null } }), watch()];
    run(put('b', '0'));
    expect(told(all)).toBe('waits');
    run(put('a1', '1'), put('a2', '2'), put('b', '3'));
    expect([all, one, other].map(told)).toEqual(['2: a1=1@2 a2=2@2', '2: a2=2@2', '2: a1=1@2 a2=2@2']);
    run(remove('a1'));
    expect(told(watch({ since: 2, previous: true }))).toBe('3: a1=1@2 a2=2@2 a1-(1)@3');
    expect(told(watch({ since: 2, only: 'deletes' }))).toBe('3: a1-@3');
    expect(told(watch({ since: 4 }))).toBe('waits');
  });

  it('gets a progress notification if there are no changes', () => {
    const { clock, run, put, watch } = setUp();
    run(put('b', '1'));
    const [replies, future] = [watch(), watch({ since: 9 })];
    run(put('b', '2'));
    clock.advance(499);
    expect([told(replies), told(future)]).toEqual(['waits', 'waits']);
    clock.advance(1);
    expect([told(replies), told(future)]).toEqual(['2:', '8:']);
  });

  it('receives no change from before its start revision if that revision is in the future', () => {
    const { run, put, watch } = setUp();
    const replies = watch({ since: 3 });
    run(put('a', '1'));
    run(put('a', '2'));
    expect(told(replies)).toBe('waits');
    run(put('a', '3'));
    expect(told(replies)).toBe('3: a=3@3');
  });

  it('is refused if its start revision is compacted, and is told the oldest remaining revision', () => {
    const { run, put, watch } = setUp();
    for (const value of ['1', '2', '3', '4']) run(put('a', value));
    run({ do: 'compact', revision: 3 });
    expect([told(watch({ since: 2 })), told(watch({ since: 3 }))]).toEqual(['compacted 3', '4: a=3@3 a=4@4']);
  });

  it('receives every change once and in order, however much slower it is than other watches', () => {
    const { clock, service, run, put } = setUp();
    const range = { key: bytes('a'), end: bytes('b') };
    const wanted = { range, since: 1, waitMs: 500, previous: false, only: 'all', stays: true } as const;
    const body = encodeWatch(wanted);
    // The number of changes between two deliveries to each watch.
    const all = [1, 2, 3, 7, 20, 50].map((budget) => {
      const heard: string[] = [];
      const turns: ((isWanted: boolean) => void)[] = [];
      const onChanges = (reply: Reply): void => {
        if (reply.ok)
          for (const { item } of decodeChanges(reply.answer.result ?? new Uint8Array(0)))
            heard.push(`${item.modRevision} ${item.value.length}`);
      };
      service.openWatch(encodeCommand({ op: 'watch', body }), onChanges, {
        caller: 'trusted',
        whenWritable: (turn) => turns.push(turn),
      });
      return { budget, heard, turns };
    });
    const put100 = Array.from({ length: 100 }, (_, number) => `${number + 1} ${(number % 9) * 3_000}`);
    for (const [number, change] of put100.entries()) {
      run(put('a', 'x'.repeat(Number(change.split(' ')[1]))));
      for (const { budget, turns } of all) if (number % budget === 0) turns.shift()?.(true);
    }
    for (const { turns } of all) while (turns.length > 0) turns.shift()?.(true);
    clock.runDeferred();
    for (const { heard } of all) expect(heard).toEqual(put100);
  });

  it('ends when the server stops', () => {
    const { service, watch } = setUp();
    const replies = watch();
    service.refuseNew();
    expect(told(replies)).toBe('shutting_down');
  });

  it('sets no timer when a stopped server loses its leader', () => {
    const { clock, node, service } = setUp();
    service.refuseNew();
    const schedule = vi.spyOn(clock, 'schedule');
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: null });
    expect(schedule).not.toHaveBeenCalled();
  });
});

describe('a watch that has kept up', () => {
  it.each([false, true])(
    'receives a change that is compacted in the same tick (after a snapshot: %s)',
    async (isRestored) => {
      const { clock, machine, service, put, watch } = setUp();
      if (isRestored) await machine.restore(machine.snapshot());
      const replies = watch();
      service.together(() => {
        for (const action of [put('a1', 'x'), { do: 'compact', revision: 1 } as const]) {
          const body = encodeTransaction({ if: [], then: [action], else: [] });
          service.execute(encodeCommand({ op: 'txn', body }), () => undefined, { caller: 'trusted' });
        }
      });
      clock.runDeferred();
      expect(machine.store.since).toBe(1);
      expect(told(replies)).toBe('1: a1=x@1');
    },
  );
});

it('a revision that is too large to be sent to a watch ends only that watch', () => {
  const { run, put, watch, machine } = setUp();
  for (let number = 0; number < 52; number++) run(put(`a${number}`, 'x'.repeat(1_000_000)));
  const [withValues, without] = [watch({ previous: true }), watch()];
  run({ do: 'delete', range: { key: bytes('a'), end: bytes('b') }, previous: false });
  expect(withValues.map((reply) => reply.ok || reply.refusal)).toMatchObject([
    { code: 'compacted', since: machine.revision + 1 },
  ]);
  expect(without).toMatchObject([{ answer: { revision: machine.revision } }]);
});

describe('a watch from the revision of a read', () => {
  it('is accepted after a long idle period, even if a write has just ended that period', () => {
    const { clock, machine, run, put, watch } = setUp();
    run(put('a', '1'));
    run(put('a', '2'));
    for (let minutes = 0; minutes < 60; minutes++) {
      clock.advance(60_000);
      run();
    }
    expect(machine.store.since).toBe(2);
    expect(told(watch({ since: 2 }))).toBe('2: a=2@2');
    run(put('a', '3'));
    expect([told(watch({ since: 1 })), told(watch({ since: 2 }))]).toEqual(['compacted 2', '3: a=2@2 a=3@3']);
  });
});

describe('watches on a follower', () => {
  function onFollower() {
    const all = setUp();
    all.node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    const pass = (seconds: number): void => {
      for (let second = 0; second < seconds; second++) {
        all.clock.advance(1_000);
        all.clock.runDeferred();
      }
    };
    return { ...all, pass };
  }

  it('keep waiting for as long as the store has no writes', () => {
    const { watch, pass } = onFollower();
    const replies = watch({ waitMs: 30_000 });
    pass(29);
    expect(told(replies)).toBe('waits');
  });

  it('are redirected while the follower fails to apply the entries that its leader has committed', () => {
    const { node, watch, pass } = onFollower();
    const replies = watch({ waitMs: 30_000 });
    node.held = true;
    pass(7);
    expect([told(replies), told(watch())]).toEqual(['not_leader', 'not_leader']);
    node.release();
    expect(told(watch())).toBe('waits');
  });
});
