import { readFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';

import { describe, expect, it } from 'vitest';

import type { Json } from '../../runner/history/operation.ts';
import { checkText, temporaryFile } from './check.test.support.ts';

type Step = readonly [f: string, value: Json, result: Json, final?: true];

/** The history of a run without faults. `notes`: further notes of the nemesis. */
function recorded(
  workload: string,
  options: object | undefined,
  steps: readonly Step[],
  notes: object[] = [],
): string[] {
  const note = (value: object) => ({ process: 'nemesis', type: 'info', f: 'note', value });
  const phase = (name: string, more: object) =>
    note({ kind: 'phase', phase: name, description: name, ...more });
  const run = {
    workload,
    options,
    reads: ['read', 'get'],
    nodes: ['n1'],
    leadership: 'none',
    recoveryMs: 1000,
    waived: ['liveness', 'convergence', 'exposure'],
  };
  const events = [
    phase('set-up', { run }),
    phase('main', {}),
    ...steps.flatMap(([f, value, result, final = false]) => {
      const common = { process: 0, f, key: f === 'txn' ? '' : 'k', workload, final };
      return [
        { ...common, type: 'invoke', value },
        { ...common, type: 'ok', value: result },
      ];
    }),
    ...notes.map(note),
  ];
  const end = { events: events.length, nemeses: [], minOperations: 0, troubles: [], wasStopped: false };
  return [...events, phase('end', { end })].map((event) => JSON.stringify(event));
}

const txn = (...steps: Json[]): Step => ['txn', steps, steps];
const STALE: Step[] = [
  ['add', 1, 1],
  ['read', null, []],
  ['read', null, [1], true],
];
const SKEW: Step[] = [
  txn(['r', 1, []], ['append', 2, 1]),
  txn(['r', 2, []], ['append', 1, 1]),
  [
    'txn',
    [
      ['r', 1, null],
      ['r', 2, null],
    ],
    [
      ['r', 1, [1]],
      ['r', 2, [1]],
    ],
    true,
  ],
];
const CRASH = { kind: 'crash', node: 'n1', description: 'n1 exited with code 1' };

const check = (lines: readonly string[], flags: string) => checkText(lines.join('\n'), flags);

describe('the history of a run', () => {
  it('is checked with the options of the run, unless a flag overrides an option', async () => {
    const set = recorded('set', {}, STALE);
    expect(await check(set, '--model set')).toMatchObject({ code: 0 });
    expect(await checkText(gzipSync(set.join('\n')), '--model g-set')).toMatchObject({ code: 0 });
    expect(await check(set, '--model set --consistency linearizable')).toMatchObject({ code: 1 });
    const lists = recorded('list-append', { isolation: 'read-committed' }, SKEW);
    expect(await check(lists, '--model list-append')).toMatchObject({ code: 0 });
    expect(await check(lists, '--model list-append --isolation serializable')).toMatchObject({ code: 1 });
  });

  it('counts operations that are stored in another file towards the required minimum', async () => {
    const having = (succeeded: number): string[] =>
      recorded('set', {}, STALE).map((line) =>
        line.replace('"minOperations":0', `"minOperations":5,"succeeded":${succeeded}`),
      );
    expect(await check(having(5), '--model set')).toMatchObject({ code: 0 });
    expect(await check(having(4), '--model set')).toMatchObject({ code: 2 });
  });

  it('is not valid if it is truncated, even with --html', async () => {
    const lines = recorded('kv', {}, [
      ['put', 'a', 'a'],
      ['get', null, 'a', true],
    ]).slice(0, -1);
    const html = await temporaryFile('picture.html');
    const { code, out } = await check(lines, `--model kv --json --html ${html}`);
    expect([code, JSON.parse(out)]).toMatchObject([
      2,
      { model: 'kv', operations: 2, anomalies: [], reasons: [expect.stringContaining('truncated')] },
    ]);
    expect(await readFile(html, 'utf8')).toMatch(/^<!doctype html>/i);
  });

  it("gets a report that includes the run's other violations beside the transaction check", async () => {
    const lines = recorded('list-append', { isolation: 'read-committed' }, SKEW, [CRASH]);
    const { code, out } = await check(lines, '--model list-append --json');
    expect([code, JSON.parse(out)]).toMatchObject([
      1,
      {
        verdict: 'invalid',
        levels: { 'read-committed': 'proved' },
        reasons: [expect.stringContaining('n1')],
      },
    ]);
  });

  it('gets a note if the command cannot reproduce the verdict of the run', async () => {
    const { code, out } = await check(recorded('set', undefined, STALE), '--model set');
    expect([code, out]).toEqual([
      1,
      expect.stringContaining('not the verdict of the run: the run had checkers of its own'),
    ]);
  });
});
