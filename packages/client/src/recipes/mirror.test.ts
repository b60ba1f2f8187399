import { afterEach, describe, expect, it, vi } from 'vitest';

import { SeaworthyError } from '../errors.ts';
import { FollowedStore } from '../keys/followed-store.test.support.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { PLAIN } from '../keys/scripted-backend.test.support.ts';
import { Mirror, type MirrorOptions } from './mirror.ts';

const put = (key: string | Uint8Array, value: string) => ({ put: key, value });
const show = (items: Iterable<KeyValue>): string =>
  [...items].map(({ key, text }) => `${key}=${text}`).join(' ');

/** A mirror of `f/`, which begins with two keys at revision 1. */
async function open(options: MirrorOptions = {}) {
  const store = new FollowedStore();
  store.write(put('f/b', '1'), put('f/d', '1'), put('other', '1'));
  const mirror = await Mirror.open(store.backend, PLAIN, { prefix: 'f/', ...options });
  const changes: string[] = [];
  mirror.on('change', ({ revision, events, reloaded }) => {
    const told = events.map(({ type, key, previous }) => `${type} ${key} was ${previous?.text}`);
    changes.push(`${revision}${reloaded ? ' reloaded' : ''}: ${told.join(', ')}; ${show(mirror)}`);
  });
  await store.clock.settle();
  return { store, mirror, changes, clock: store.clock };
}

function unavailable(): never {
  throw new SeaworthyError('unavailable', 'no server answers');
}

afterEach(() => void vi.restoreAllMocks());

describe('a mirror', () => {
  it('emits one change event per revision, and shows the state of that revision to the listener', async () => {
    const { store, mirror, changes } = await open();
    expect([mirror.size, mirror.revision, mirror.has('f/b'), mirror.get('other')]).toEqual([
      2,
      1,
      true,
      null,
    ]);
    store.write(put('f/a', '2'), { delete: 'f/d' });
    store.write(put('f/b', '3'));
    store.write(put('other', '4'));
    await store.deliver();
    expect(changes).toEqual([
      '2: put f/a was undefined, delete f/d was 1; f/a=2 f/b=1',
      '3: put f/b was 1; f/a=2 f/b=3',
    ]);
    expect(mirror.revision).toBe(4);
  });

  it('gives an iterator the keys as they were when the iterator was created', async () => {
    const { store, mirror } = await open();
    const [begun, unused] = [mirror[Symbol.iterator](), mirror[Symbol.iterator]()];
    begun.next();
    store.write(put('f/b', '2'), put('f/c', '2'), { delete: 'f/d' });
    await store.deliver();
    expect([show(begun), show(unused), show(mirror)]).toEqual(['f/d=1', 'f/b=1 f/d=1', 'f/b=2 f/c=2']);
  });

  it('holds the same items in the same byte order, whether they came from a read or from the watch', async () => {
    const { store, mirror } = await open();
    store.write(put('f/😀', 'late'), put('f/\uFF5E', 'early'));
    await store.deliver();
    expect(show(mirror)).toBe('f/b=1 f/d=1 f/\uFF5E=early f/😀=late');
    expect(mirror.get(new TextEncoder().encode('f/😀'))).toBe(mirror.get('f/😀'));
    expect([...mirror]).toStrictEqual([...(await Mirror.open(store.backend, PLAIN, { prefix: 'f/' }))]);
  });

  it.each([
    ['compacted', (store: FollowedStore) => void (store.model.since = store.write(put('f/b', '2')))],
    [
      'replaced',
      (store: FollowedStore) => (store.replace(), void store.write(put('f/b', '2'), put('f/d', '1'))),
    ],
  ])('starts its read again if the store is %s between two pages', async (_, disturb) => {
    const store = new FollowedStore();
    store.write(put('f/b', '1'), put('f/d', '1'));
    store.model.pageKeys = 1;
    let reads = 0;
    store.onQuery = () => void (++reads === 2 && disturb(store));
    expect(show(await Mirror.open(store.backend, PLAIN, {}))).toBe('f/b=2 f/d=1');
  });

  it.each(['compacted', 'unavailable'] as const)(
    'reloads after the error %s, and reports the differences',
    async (code) => {
      const { store, mirror, changes, clock } = await open();
      store.onQuery = unavailable;
      store.failWatches(code);
      store.write(put('f/c', '2'), put('f/e', '2'));
      store.write({ delete: 'f/b' }, { delete: 'f/e' });
      await clock.advance(20_000);
      expect([mirror.current, show(mirror)]).toEqual([false, 'f/b=1 f/d=1']);
      store.onQuery = () => undefined;
      await clock.advance(2_000);
      expect(changes).toEqual(['3 reloaded: delete f/b was 1, put f/c was undefined; f/c=2 f/d=1']);
      store.write(put('f/c', '4'));
      await store.deliver();
      expect([mirror.current, show(mirror)]).toEqual([true, 'f/c=4 f/d=1']);
    },
  );

  it('does not confuse revisions of the old cluster with those of the cluster that replaced it', async () => {
    const { store, mirror, changes, clock } = await open();
    const lost = mirror.waitFor(2);
    store.replace();
    expect(mirror.current).toBe(false);
    await expect(lost).rejects.toMatchObject({ code: 'cluster_changed' });
    await clock.until(mirror.waitFor(store.write(put('f/b', 'new'), put('f/d', '1'))));
    expect(changes).toEqual(['1 reloaded: put f/b was 1; f/b=new f/d=1']);
    expect(mirror.current).toBe(true);
  });

  it.each([
    ['the client is cut off', (store: FollowedStore) => void (store.onQuery = unavailable)],
    ['its watch is behind the leader', (store: FollowedStore) => void store.write(put('f/b', '2'))],
  ])('stops being current after maxLagMs if %s', async (_, disturb) => {
    const { store, mirror, clock } = await open({ maxLagMs: 1_000 });
    const told: boolean[] = [];
    mirror.on('current', (isCurrent) => told.push(isCurrent));
    await clock.advance(2_000);
    disturb(store);
    await clock.advance(999);
    expect([mirror.current, told]).toEqual([true, []]);
    await clock.advance(1);
    expect([mirror.current, told]).toEqual([false, [false]]);
    store.onQuery = () => undefined;
    await store.deliver();
    await clock.advance(200);
    expect([mirror.current, told]).toEqual([true, [false, true]]);
  });

  it('is not current after its process was paused', async () => {
    const { mirror, clock } = await open();
    clock.freeze(5_000);
    expect(mirror.current).toBe(false);
  });

  it('waits for a revision unless the wait times out or is aborted', async () => {
    const { store, mirror, clock } = await open();
    const revision = store.write(put('f/b', '2'));
    await expect(clock.until(mirror.waitFor(revision))).rejects.toMatchObject({ code: 'timeout' });
    expect(clock.monotonicNow()).toBe(5_000);
    const signal = AbortSignal.abort();
    await expect(mirror.waitFor(revision, { signal })).rejects.toMatchObject({ code: 'aborted' });
    await expect(mirror.waitFor(Number.NaN)).rejects.toMatchObject({ code: 'invalid_argument' });
    const seen = mirror.waitFor(revision).then(() => mirror.get('f/b')?.text);
    await store.deliver();
    expect(await seen).toBe('2');
  });

  it('continues, with a warning, after a listener throws or rejects', async () => {
    const warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    const { store, mirror } = await open();
    const seen: number[] = [];
    mirror.on('change', unavailable);
    mirror.on('change', () => Promise.reject(new Error('later')));
    mirror.on('change', ({ revision }) => seen.push(revision));
    store.write(put('f/b', '2'));
    store.write(put('f/b', '3'));
    await store.deliver();
    expect(seen).toEqual([2, 3]);
    expect(warning).toHaveBeenCalledTimes(4);
  });

  it.each([true, false])(
    'ends with a visible error when it loses its permissions (with a listener: %s)',
    async (listens) => {
      const warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
      const { store, mirror, clock } = await open();
      const listener = vi.fn();
      if (listens) mirror.on('error', listener);
      const waiting = mirror.waitFor(9);
      store.failWatches('permission_denied');
      await expect(waiting).rejects.toMatchObject({ code: 'permission_denied' });
      await clock.settle();
      expect(mirror.signal.reason).toMatchObject({ code: 'permission_denied' });
      expect([listener.mock.calls.length, warning.mock.calls.length]).toEqual(listens ? [1, 0] : [0, 1]);
      expect([mirror.current, mirror.size, clock.timers]).toEqual([false, 2, 0]);
    },
  );

  it.each(['close', 'signal', 'client'])(
    'leaves nothing running after it has been ended (through: %s)',
    async (way) => {
      const stop = new AbortController();
      const { store, mirror, changes, clock } = await open({ signal: stop.signal });
      mirror.on('change', () =>
        way === 'close' ? mirror.close() : (way === 'signal' ? stop : store.end).abort(),
      );
      store.write(put('f/b', '2'));
      store.write(put('f/b', '3'));
      await store.deliver();
      expect(mirror.signal.reason).toMatchObject({ code: 'closed' });
      expect([changes.length, mirror.current, clock.timers, store.watches.size]).toEqual([1, false, 0, 0]);
    },
  );

  it('refuses unknown options and events', async () => {
    await expect(open({ prefx: 'f/' } as MirrorOptions)).rejects.toThrow('prefx');
    await expect(open({ maxLagMs: 0 })).rejects.toThrow('maxLagMs');
    const { mirror } = await open();
    expect(() => mirror.on('changed' as 'change', () => undefined)).toThrow('change, current or error');
  });
});
