import { describe, expect, it } from 'vitest';

import { checkText } from './check.test.support.ts';

/** Lines of EDN from `process type f value`, with any further fields after the value. */
function edn(...events: string[]): string {
  const lines = events.map((event) => {
    const [process, type, f, ...value] = event.split(' ');
    return `{:process ${process} :type :${type} :f :${f} :value ${value.join(' ') || 'nil'}}`;
  });
  return [
    lines[0],
    '{:process :nemesis :type :info :f :start :value [:isolated {"n1" #{"n2"}}]}',
    ...lines.slice(1),
  ].join('\n');
}

const write = (f: string, value: string | number, type = 'ok') => [
  `0 invoke ${f} ${value}`,
  `0 ${type} ${f} ${value}`,
];
const ask = (f: string, result: string | number, type = 'ok') => [
  `1 invoke ${f}`,
  `1 ${type} ${f} ${result}`,
];
const final = (process: number, result: string | number, type = 'ok') => [
  `${process} invoke read nil :final? true`,
  `${process} ${type} read ${result} :final? true`,
];

const ADDS = [...write('add', 1), ...write('add', 2)];
const STALE = [...ADDS, ...ask('read', '#{1}'), ...ask('read', '#{1 2}')];
const ENQUEUES = [...write('enqueue', 1), ...write('enqueue', 2)];
const REDELIVERED = [...ENQUEUES, ...ask('dequeue', 2), ...ask('drain', '[2 1]')];
const ACQUIRE = ['0 invoke acquire', '0 ok acquire'];

describe('a history of another tool', () => {
  it.each<[string, string, string[], number, RegExp?]>([
    ['a stale read', 'set', STALE, 1],
    ['a stale read', 'set --consistency linearizable', STALE, 1],
    ['a stale read', 'set --consistency eventual', STALE, 0, /2 acknowledged, 0 lost/],
    ['no read', 'set --consistency linearizable', ADDS, 2],
    [
      'a lost keyword',
      'set-full',
      [...write('add', ':a'), ...write('add', '"b"'), ...ask('read', '["b"]')],
      1,
      /add of ":a" to the set .*\n.*index: 0, 5/,
    ],
    [
      'a failed last read',
      'set-full',
      [...write('add', 1), ...ask('read', '[1]'), ...write('add', 2), ...ask('read', '', 'fail')],
      2,
      /Each key needs a read/,
    ],
    [
      'an add during the last read',
      'set-full',
      [...ADDS, '1 invoke read', ...write('add', 3), '1 ok read [1 2]'],
      0,
      /\(1\) are not checked/,
    ],
    [
      'an add during the last read',
      'set --consistency eventual',
      [...ADDS, '1 invoke read', ...write('add', 3), '1 ok read [1 2]'],
      2,
    ],
    [
      'independent keys',
      'g-set',
      [
        ...write('add', '[7 1]'),
        ...write('add', '[8 1]'),
        '1 invoke read [7 nil]',
        '1 ok read [7 #{1}]',
        '1 invoke read [8 nil]',
        '1 ok read [8 #{}]',
      ],
      1,
      /add of 1 to 8/,
    ],
    [
      'a node that lacks a message',
      'broadcast',
      [...write('broadcast', 1), ...final(1, '[]'), ...final(2, '[1]')],
      1,
    ],
    [
      'a node that catches up',
      'broadcast',
      [...write('broadcast', 1), ...final(1, '[]'), ...final(1, '[1]')],
      0,
    ],
    [
      'failed final reads',
      'broadcast',
      [...write('broadcast', 1), ...ask('read', '[1]'), ...final(1, 'nil', 'fail')],
      2,
    ],
    [
      'an add of unknown outcome',
      'g-counter',
      [...ADDS, ...write('add', 4, 'info'), ...ask('read', 0), ...final(1, 7)],
      0,
    ],
    ['a lost add', 'g-counter', [...ADDS, ...final(1, 2), ...final(2, 3)], 1],
    ['a redelivery', 'total-queue', REDELIVERED, 0, /1 redelivered/],
    ['a redelivery', 'queue --delivery at-least-once', REDELIVERED, 0],
    ['a redelivery', 'total-queue --delivery exactly-once', REDELIVERED, 1],
    [
      'a lost element',
      'total-queue',
      [...ENQUEUES, ...ask('dequeue', '', 'fail'), ...ask('drain', '[1]')],
      1,
      /enqueue of 2 /,
    ],
    [
      'concurrent drains',
      'total-queue',
      [...ENQUEUES, '2 invoke drain', ...ask('drain', '[1]'), '2 ok drain [2]'],
      0,
    ],
    [
      'a drain of unknown outcome',
      'total-queue',
      [...ENQUEUES, '2 invoke drain', '2 info drain', ...ask('drain', '[]')],
      2,
    ],
    ['no drain', 'total-queue', [...ENQUEUES, ...ask('dequeue', 1)], 2, /needs a drain/],
    [
      'an order that changes',
      'log',
      [...write('append', 1), ...write('append', 2), ...ask('read', '[2 1]')],
      1,
    ],
    [
      'two holders',
      'lock',
      [...ACQUIRE, ...ask('acquire', '')],
      1,
      /process 1 acquired the lock while process 0/,
    ],
    [
      'one holder at a time',
      'lock',
      [
        ...ACQUIRE,
        ...ask('acquire', '', 'fail'),
        '0 invoke release',
        '0 info release',
        ...ask('acquire', ''),
      ],
      0,
    ],
    [
      'distinct ids',
      'unique-ids',
      [...ask('generate', '[1 "n1"]'), ...ask('generate', '[1 "n2"]'), ...ask('generate', 1)],
      0,
    ],
    ['an id twice', 'unique-ids', [...ask('generate', '#uuid "a"'), ...ask('generate', '#uuid "a"')], 1],
    [
      'a stale read',
      'lin-kv',
      [...write('write', '[0 1]'), ...write('cas', '[0 [1 2]]'), ...write('read', '[0 1]')],
      1,
    ],
    ['registers that start at 0', 'txn-rw-register --initial 0', write('txn', '[[:r 1 0] [:w 1 1]]'), 0],
  ])(
    'gets the expected verdict if it contains %s (--model %s)',
    async (_what, flags, events, code, text = /./) => {
      expect(await checkText(edn(...events), `--model ${flags}`)).toEqual({
        code,
        out: expect.stringMatching(text) as string,
      });
    },
  );

  it.each([
    [
      'JSON',
      JSON.stringify(
        [
          ['invoke', 'add', 'a'],
          ['ok', 'add', 'a'],
          ['invoke', 'read'],
          ['ok', 'read', []],
        ].map(([type, f, value]) => ({ process: 0, type, f, value })),
      ),
    ],
    ['history.txt', '0\t:invoke\t:add\t"a"\n0\t:ok\t:add\t"a"\n0\t:invoke\t:read\tnil\n0\t:ok\t:read\t#{}\n'],
  ])('is read in the format %s', async (_format, text) => {
    const { out } = await checkText(text, '--model set-full --json');
    expect(JSON.parse(out)).toMatchObject({
      verdict: 'invalid',
      anomalies: [{ key: null, operations: [0, 2] }],
      counts: { lost: 1 },
    });
  });

  it.each<[string, string[], RegExp]>([
    ['causal-reverse', ADDS, /no checker for causal-reverse/],
    ['g-counter', write('add', -1), /line 1: .*only grows/],
    ['set-full', [...ADDS, ...write('add', 1)], /line 6: .*not written before/],
    ['set-full', write('remove', 1), /"f" to be one of add/],
    ['set-full --html a.html', ADDS, /--html/],
    ['set-full --isolation serializable', ADDS, /--isolation is for/],
    ['kv --consistency eventual', ADDS, /--consistency is for/],
    ['set --delivery at-least-once', ADDS, /--delivery is for/],
    ['queue --consistency linearizable --delivery at-least-once', ENQUEUES, /delivers exactly once/],
  ])('is refused by --model %s', async (flags, events, text) => {
    expect(await checkText(edn(...events), `--model ${flags}`)).toEqual({
      code: 254,
      out: expect.stringMatching(text) as string,
    });
  });
});
