import { expect, it, vi } from 'vitest';

import { SeaworthyError } from '../errors.ts';
import { encodeChange } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import { item, PLAIN, scripted } from './scripted-backend.test.support.ts';
import { Watch } from './watch.ts';

it('a watch ends if it is aborted before it has begun', async () => {
  const query = vi.fn().mockRejectedValueOnce(new SeaworthyError('aborted', 'the call was aborted'));
  // A second try succeeds, so that a watch that keeps trying fails this test instead of hanging it.
  query.mockResolvedValue({ revision: 1 });
  const backend = { ...scripted(() => expect.unreachable()), query };
  const watch = new Watch(backend, PLAIN, { signal: AbortSignal.abort() });
  expect(await watch.revisions().next()).toMatchObject({ done: true });
  expect(query).toHaveBeenCalledOnce();
});

it('a watch with `since: 0` starts from the revision at the call of ready(), not at the start of iteration', async () => {
  const query = vi.fn().mockResolvedValue({ revision: 7 });
  const open = vi.fn<Backend['watch']>(() => ({
    promise: new Promise(() => undefined),
    stop: () => undefined,
  }));
  const backend = { ...scripted(() => expect.unreachable(), open), query };
  const watch = await new Watch(backend, PLAIN, { since: 0 }).ready();
  query.mockResolvedValue({ revision: 9 });
  void watch.revisions().next();
  await vi.waitUntil(() => open.mock.calls.length > 0);
  expect(open.mock.calls[0]?.[1]).toBe(8);
});

it('a watch counts a revision as delivered only after its last event, and can resume in the middle of it', async () => {
  const changes = ['a', 'b', 'c'].map((key) => encodeChange({ item: item(key, 5), previous: null }));
  const page = { succeeded: true, revision: 5, current: null, session: 0, result: Buffer.concat(changes) };
  const backend = scripted(
    () => expect.unreachable(),
    (_body, since, onPage) => {
      expect(since).toBe(5);
      onPage(page);
      return { promise: new Promise(() => undefined), stop: () => undefined };
    },
  );
  const watch = new Watch(backend, PLAIN, { since: 5 });
  const takeOne = async (): Promise<string> => {
    for await (const { key } of watch) return `${key} ${watch.revision}`;
    return 'nothing';
  };
  expect([await takeOne(), await takeOne(), await takeOne()]).toEqual(['a 4', 'b 4', 'c 5']);
});

it('a watch ends when its signal is aborted, even if it still has undelivered events', async () => {
  const changes = [5, 5, 6].map((revision) => encodeChange({ item: item('k', revision), previous: null }));
  const backend = scripted(
    () => expect.unreachable(),
    (_body, _since, onPage) => {
      onPage({ succeeded: true, revision: 6, current: null, session: 0, result: Buffer.concat(changes) });
      return { promise: Promise.resolve(), stop: () => undefined };
    },
  );
  const end = new AbortController();
  const watch = new Watch(backend, PLAIN, { since: 5, signal: end.signal });
  const seen: number[] = [];
  for await (const { modRevision } of watch) {
    seen.push(modRevision);
    end.abort();
  }
  expect([seen, watch.revision]).toEqual([[5], 4]);
});
