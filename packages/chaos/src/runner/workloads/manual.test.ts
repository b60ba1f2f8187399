import { compileFunction } from 'node:vm';

import { ManualPage } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import type { Connection } from '../clients/connection.ts';
import { gen } from '../generators/gen.ts';
import type { Json } from '../history/operation.ts';
import { judge, runWorkload } from '../run/load/run-workload.test.support.ts';
import { defineWorkload, type Workload } from './workload.ts';

const page = ManualPage.read('reference/chaos-workloads.md#write-a-workload');

it.each([
  ['valid', 0],
  ['invalid', 1],
])('the workload of the manual is %s on a set that loses %i elements', async (verdict, lost) => {
  const [sample = ''] = page.blocks('js');
  const body = sample
    .replace(/^import (.*) from '@seaworthy\/chaos\/runner'/, 'const $1 = chaos')
    .replace('export default', 'return');
  const workload = (compileFunction(body, ['chaos']) as (chaos: object) => Workload)({ defineWorkload, gen });
  const tags: Json[] = [];
  const invoke: Connection['invoke'] = ({ f, value = null }) => ({
    type: 'ok',
    value: f === 'add' ? tags.push(value) : tags.slice(lost),
  });
  const { events } = await runWorkload(workload, () => ({ invoke }), 10);
  expect(await judge(workload, events)).toMatchObject([{ verdict, violations: { length: lost } }]);
});

it('the manual lists the generators', () => {
  const listed = page.section('Generators').names();
  expect(listed.map((call) => /^gen\.(\w+)/.exec(call)?.[1])).toEqual(Object.keys(gen).sort());
});
