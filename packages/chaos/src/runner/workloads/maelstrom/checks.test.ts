import { expect, it } from 'vitest';

import type { Checker, CheckerResult } from '../../checkers/checker.ts';
import type { Json } from '../../history/operation.ts';
import { builtInWorkload } from '../resolve-workload.ts';

interface Step {
  readonly f: string;
  readonly value?: Json;
  readonly result?: Json;
  readonly process?: number;
  readonly type?: 'fail' | 'info';
  readonly final?: boolean;
}

/** The operations follow each other, and an event takes 10 ms. */
async function judge(name: string, steps: readonly Step[]): Promise<Record<string, CheckerResult>> {
  const { checker, rules = [] } = builtInWorkload(name) ?? {};
  const results: Record<string, CheckerResult> = {};
  for (const one of [checker as Checker, ...rules]) {
    const check = one.start();
    for (const [at, { value = null, result = value, process = 0, type = 'ok', ...rest }] of steps.entries()) {
      const event = { ...rest, process, node: `n${process}`, key: 'k' };
      check.observe({ ...event, index: 2 * at, time: 2e7 * at, type: 'invoke', value });
      check.observe({ ...event, index: 2 * at + 1, time: 2e7 * at + 1e7, type: type as 'ok', value: result });
    }
    results[one.name] = await check.finish();
  }
  return results;
}

async function violationsOf(name: string, steps: readonly Step[]): Promise<string> {
  const results = Object.entries(await judge(name, steps));
  return results
    .flatMap(([check, { violations }]) => violations.map(({ sentence }) => `${check}: ${sentence}`))
    .join('\n');
}

const add = (value: number, type?: Step['type']): Step => ({ f: 'add', value, ...(type && { type }) });
const read = (result: Json): Step => ({ f: 'read', result });
const final = (step: Step, process = 0): Step => ({ ...step, process, final: true });
const send = (value: number, result: Json, process = 0): Step => ({ f: 'send', value, result, process });
const poll = (from: number, ...records: Json[]): Step => ({
  f: 'poll',
  value: { k: from },
  result: { k: records },
});
const SENDS = [send(1, 0), send(2, 5), send(3, 6)];
const ALL = poll(0, [0, 1], [5, 2], [6, 3]);

it("the checker of g-set measures an element's stable latency up to the last read that lacks the element", async () => {
  const results = await judge('g-set', [add(1), read([1]), read([]), add(2), final(read([1, 2]))]);
  expect(results['g-set']?.stableLatencies).toEqual({ 0: 0, 0.5: 30, 0.95: 30, 0.99: 30, 1: 30 });
});

it.each<[string, RegExp, Step[]]>([
  ['g-set', /^convergence: add of 1 .* on n1 lacks it\.$/, [add(1), final(read([]), 1), final(read([1]))]],
  ['g-set', /^g-set: add of 1 on n0 was seen by a read/, [add(1, 'info'), read([1]), final(read([]))]],
  ['g-set', /^integrity: .* 2, which no client had sent/, [add(1), final(read([1, 2]))]],
  ['pn-counter', /^$/, [add(3), add(-5, 'info'), add(4, 'info'), final(read(2))]],
  ['pn-counter', /^pn-counter: .* returned 1,/, [add(3), add(-5, 'info'), add(4, 'info'), final(read(1))]],
  ['g-counter', /^integrity: .* allow only 0 to 3\.$/, [add(3), add(1, 'fail'), final(read(4))]],
  ['g-counter', /^convergence/, [add(3), add(1, 'info'), final(read(4)), final(read(3), 1)]],
  ['kafka', /^$/, [...SENDS, poll(0, [0, 1]), poll(1), poll(1, [5, 2]), final(ALL)]],
  ['kafka', /^$/, [send(1, '9223372036854775806'), send(2, '9223372036854775807')]],
  [
    'kafka',
    /^kafka: .* skipped to 6, past the message 2/,
    [...SENDS, poll(0, [0, 1]), poll(1, [6, 3]), final(ALL)],
  ],
  ['kafka', /^kafka: .* went back to 0/, [...SENDS, poll(0, [0, 1]), poll(1, [0, 1]), final(ALL)]],
  ['kafka', /^kafka: .* has both the offsets 0 and 1/, [send(1, 0), final(poll(0, [0, 1], [1, 1]))]],
  ['kafka', /^kafka: .* whose send had failed/, [{ ...send(1, 0), type: 'fail' }, poll(0, [0, 1])]],
  ['kafka', /^kafka: .* had not been sent/, [poll(0, [0, 1]), send(1, 0)]],
  [
    'kafka',
    /^kafka: .* got the offset 0, although its previous send got the higher offset 1/,
    [send(1, 1), send(2, 0)],
  ],
  ['kafka', /^kafka: .* offset 6, but no poll returned it\.$/, [...SENDS, final(poll(0, [0, 1], [5, 2]))]],
  ['kafka', /^durability: .* no final poll/, [...SENDS, ALL, final(poll(0))]],
  ['kafka', /^convergence: .* on n1 lack it/, [...SENDS, final(ALL), final(poll(0), 1)]],
  ['kafka', /^integrity: .* skipped to 5/, [...SENDS, poll(0, [5, 2]), final(ALL)]],
  [
    'kafka',
    /^integrity: the committed offset/,
    [...SENDS, { f: 'assign', value: ['k'], result: { k: 6 } }, final(ALL)],
  ],
])('the checks of %s report %s', async (name, sentence, steps) => {
  expect(await violationsOf(name, steps)).toMatch(sentence);
});
