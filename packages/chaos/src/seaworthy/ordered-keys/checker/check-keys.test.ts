import { decodeWatch, type Reply, type Request } from '@seaworthy/client/wire';
import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import type { OperationEvent } from '../../../runner/history/event.ts';
import type { Item, KeysAnswer, KeysRequest } from '../../../runner/history/keys.ts';
import type { KeysResults } from '../../../runner/verdict/keys-results.ts';
import { checkRun } from '../../system/check-run.ts';
import { checkKeys } from './check-keys.ts';
import { useServer } from './one-server.test.support.ts';

const CLOCKS = { rate: 1, faults: [], healedAt: 0 };
const ROLES = ['watch', 'txn', 'txn', 'lease', 'watch', 'txn', 'lease', 'watch'] as const;

type Spoil = (reply: Reply, request: Request) => Reply | undefined;

async function judged(seed: number, spoil?: Spoil, operations = 500): Promise<KeysResults | null> {
  const bulk = seed === 3 ? 0.01 : 0;
  const history = await useServer({ seed, roles: ROLES, bulk, compaction: 0.02 }, operations, spoil);
  return checkKeys({ history, clocks: CLOCKS });
}

it("a run's results have the whole findings in `keys`", async () => {
  const history = await useServer({ seed: 1, roles: ROLES, bulk: 0, compaction: 0.02 }, 200);
  const { keys } = checkRun({
    history,
    logs: [],
    clocks: [],
    model: 'kv',
    demands: { nemeses: [], minOperations: 0 },
    hasRaftLogs: false,
    troubles: [],
  });
  expect(keys).toEqual(checkKeys({ history, clocks: CLOCKS }));
  expect(keys?.watches).toBeGreaterThan(0);
});

describe('the check of revisions', () => {
  it.each([1, 2, 3, 4])('finds no violation on a correct server, with seed %i', async (seed) => {
    const results = await judged(seed);
    expect(results?.violations).toEqual([]);
    expect(results).toMatchObject({ verdict: 'valid' });
    expect(results?.revisions).toBeGreaterThan(100);
    expect(results?.leaseEnds).toBeGreaterThan(0);
  });

  it('attributes changes to their operations even if answers were lost', async () => {
    const random = new SeededRandom(5);
    const results = await judged(5, (reply, { op }) =>
      op === 'txn' && random.chance(0.2) ? undefined : reply,
    );
    expect(results?.violations).toEqual([]);
    expect(results?.verdict).toBe('valid');
  });

  const isWitness = (request: Request): boolean =>
    request.op === 'watch' && Buffer.from(decodeWatch(request.body).range.key).toString() === 'x/';
  const altered = (reply: Reply, change: object): Reply =>
    reply.ok ? { ok: true, answer: { ...reply.answer, ...change } } : reply;
  const after = (count: number, isMeant: (request: Request) => boolean, spoil: Spoil): Spoil => {
    let seen = 0;
    return (reply, request) => (isMeant(request) && ++seen > count ? spoil(reply, request) : reply);
  };
  let stale: Reply | undefined;

  it.each<[string, Spoil, RegExp]>([
    [
      'a read that sees the past',
      after(
        40,
        ({ op }) => op === 'query',
        (reply) => (stale ??= reply),
      ),
      /saw the store at revision \d+, but .* had been told of revision \d+ before it began|did not find|found|counted|was told/,
    ],
    [
      'two transactions with one revision',
      after(
        60,
        ({ op }) => op === 'txn',
        (reply) => altered(reply, { revision: 50 }),
      ),
      /revision 50/,
    ],
    [
      'a watch that leaves out what it had to tell',
      after(
        3,
        (request) => request.op === 'watch' && !isWitness(request),
        (reply) => altered(reply, { result: new Uint8Array(0) }),
      ),
      /was told that it had seen everything up to revision \d+, but never received revision \d+, which changed/,
    ],
    [
      'a watch that says it is further than it is',
      after(
        3,
        (request) => request.op === 'watch' && !isWitness(request),
        (reply) => (reply.ok ? altered(reply, { revision: reply.answer.revision + 3 }) : reply),
      ),
      /had been told of revision \d+ before it began|everything up to/,
    ],
    [
      'a transaction that is told it was not done',
      after(
        50,
        ({ op }) => op === 'txn',
        () => ({
          ok: false,
          refusal: { code: 'busy', message: 'no', leader: null, leaderUrl: null },
        }),
      ),
      /was told that it had no effect \(busy: no\), but made revision/,
    ],
  ])('detects %s', async (_, spoil, sentence) => {
    const results = await judged(7, spoil);
    expect(results?.verdict).toBe('invalid');
    expect(results?.violations[0]?.sentence).toMatch(sentence);
  });
});

/** Builds a history of sequential operations that begin 100 ms apart. */
function historyOf(steps: readonly (readonly [KeysRequest, KeysAnswer])[]): readonly OperationEvent[] {
  return steps.flatMap(([request, answer], position): OperationEvent[] => {
    const event = { process: position % 3, f: 'txn', key: '', value: null, request } as const;
    return [
      { ...event, index: 2 * position, time: position * 1e8, type: 'invoke' },
      { ...event, index: 2 * position + 1, time: position * 1e8 + 5e7, type: 'ok', answer },
    ];
  });
}

const item = (key: string, revision: number, more: Partial<Item> = {}): Item => ({
  key,
  value: '',
  createRevision: revision,
  modRevision: revision,
  version: 1,
  lease: 0,
  ...more,
});
const gone = (key: string, revision: number): Item => item(key, revision, { createRevision: 0, version: 0 });
const grant = (lease: number, ttlMs: number): KeysAnswer => ({
  did: 'txn',
  succeeded: true,
  results: [{ did: 'lease', lease, ttlMs, keys: [] }],
});
/** The final poll of a watch, with all changes. */
const watched = (...changes: readonly Item[]): readonly [KeysRequest, KeysAnswer] => [
  { do: 'watch', watch: { id: 'all', of: { prefix: 'x/' }, since: 1 } },
  {
    did: 'watch',
    told: changes.map((change) => ({
      revision: change.modRevision,
      changes: [{ ...change, previous: null }],
    })),
    through: changes.at(-1)?.modRevision ?? 0,
  },
];
const sentences = (...steps: readonly (readonly [KeysRequest, KeysAnswer])[]): readonly string[] =>
  checkKeys({ history: historyOf(steps), clocks: CLOCKS })?.violations.map(({ sentence }) => sentence) ?? [];

describe('the check of leases', () => {
  const put = (lease: number): readonly [KeysRequest, KeysAnswer] => [
    { do: 'txn', plan: { then: [{ put: 'x/a', value: '', lease }] } },
    { did: 'txn', succeeded: true, revision: 1, results: [{ did: 'put', previous: null }] },
  ];
  const renew = [{ do: 'txn', plan: { then: [{ renew: 7 }] } }, grant(7, 1_000)] as const;
  const begin = [{ do: 'txn', plan: { then: [{ grant: 1_000 }] } }, grant(7, 1_000)] as const;
  const end = watched(item('x/a', 1, { lease: 7 }), gone('x/a', 2));

  it('allows a lease to end after its TTL, but not earlier', () => {
    const wait = Array.from(
      { length: 10 },
      () =>
        [
          { do: 'txn', plan: {} },
          { ...grant(7, 0), results: [] },
        ] as const,
    );
    expect(sentences(begin, put(7), ...wait, end)).toEqual([]);
    expect(sentences(begin, put(7), ...wait.slice(3), renew, end)).toEqual([
      expect.stringMatching(
        /^lease 7 ended at revision 2, 150 ms after process \d's txn .* began, which renewed the lease for 1000 ms$/,
      ),
    ]);
  });

  it('reports a lease id that was granted twice', () => {
    expect(sentences(begin, begin, watched())).toEqual([expect.stringMatching(/were both given lease 7$/)]);
  });
});

describe('the check of locks', () => {
  const lock = (lease: number, token: number): readonly [KeysRequest, KeysAnswer] => [
    { do: 'lock', name: 'x/lock/a', ttlMs: 1_000 },
    { did: 'lock', key: `x/lock/a/0000000000000${lease}`, token },
  ];
  const place = (lease: number, revision: number): Item =>
    item(`x/lock/a/0000000000000${lease}`, revision, { lease });
  const sees = (revision: number): readonly [KeysRequest, KeysAnswer] => [
    { do: 'txn', plan: {} },
    { did: 'txn', succeeded: true, revision, results: [] },
  ];

  it('allows the next waiter to hold the lock only after the previous holder has released it', () => {
    const changes = [place(1, 1), place(2, 2), gone(place(1, 1).key, 3)];
    expect(sentences(lock(1, 1), lock(2, 2), sees(3), watched(...changes))).toEqual([]);
    expect(sentences(lock(1, 1), lock(2, 2), sees(2), watched(...changes.slice(0, 2)))).toEqual([
      expect.stringMatching(
        /^process 1's txn .* holds x\/lock\/a with token 2, while process 0's txn .* had not released it$/,
      ),
    ]);
  });

  it('allows a waiter to queue again, but not after it has acquired the lock', () => {
    const changes = watched(place(1, 1), gone(place(1, 1).key, 2), place(2, 3));
    expect(sentences(lock(2, 3), changes)).toEqual([]);
    expect(sentences(lock(1, 1), changes)).toEqual([expect.stringMatching(/which no operation asked for$/)]);
  });

  it('does not report a holder that may have released the lock after the end of the change log', () => {
    const changes = watched(place(1, 1), place(2, 2));
    expect(sentences(lock(1, 1), lock(2, 2), sees(9), changes)).toEqual([]);
    expect(sentences(lock(1, 1), lock(2, 2), changes)).toEqual([]);
  });

  it('reports an earlier holder that writes after a later holder', () => {
    const put = (token: number, revision: number): readonly [KeysRequest, KeysAnswer] => [
      { do: 'txn', plan: { then: [{ put: 'x/held/a', value: String(token) }] } },
      { did: 'txn', succeeded: true, revision, results: [{ did: 'put', previous: null }] },
    ];
    const changes = [
      item('x/held/a', 1, { value: '9' }),
      item('x/held/a', 2, { value: '8', createRevision: 1, version: 2 }),
    ];
    expect(sentences(put(9, 1), put(8, 2), watched(...changes))).toEqual([
      'x/held/a was written by the holder of token 8 at revision 2, after a write by the holder of token 9',
    ]);
  });
});

describe('the check of moves', () => {
  const move: KeysRequest = { do: 'move', from: 'x/a', to: 'x/b', by: 5 };
  const moved = (sum: number): KeysAnswer => ({
    did: 'txn',
    succeeded: true,
    results: [-sum, sum].map((value) => ({ did: 'add', value })),
  });
  const changes = [item('x/a', 1, { value: '-5' }), item('x/b', 1, { value: '5' })];
  const [watch] = watched();
  const told: KeysAnswer = {
    did: 'watch',
    told: [
      { revision: 1, changes: changes.map((change) => ({ ...change, previous: null })) },
      { revision: 2, changes: [{ ...item('x/c', 2), previous: null }] },
    ],
    through: 2,
  };
  const later: readonly [KeysRequest, KeysAnswer] = [
    { do: 'txn', plan: { then: [{ put: 'x/c', value: '' }] } },
    { did: 'txn', succeeded: true, revision: 2, results: [{ did: 'put', previous: null }] },
  ];
  const judge = (history: readonly OperationEvent[]): readonly string[] | undefined =>
    checkKeys({ history, clocks: CLOCKS })?.violations.map(({ sentence }) => sentence);

  it('attributes a revision to the acknowledged move, not to an identical move that got no answer', () => {
    const history = historyOf([[move, moved(5)], [move, moved(5)], later, [watch, told]]);
    expect(judge(history.with(1, { ...(history[1] as OperationEvent), type: 'info' }))).toEqual([]);
  });

  it('reports an acknowledged move whose changes appear in no revision', () => {
    expect(judge(historyOf([[move, moved(5)], [move, moved(10)], later, [watch, told]]))).toEqual([
      expect.stringMatching(/^process 1's txn .* was acknowledged, but no revision contains its changes$/),
    ]);
  });
});
