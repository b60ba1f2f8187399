import { expect, it } from 'vitest';

import { graceMsOf } from '../model/compose-model.ts';
import { findDifferences } from './find-differences.ts';

it.each<[object, string[]]>([
  [
    {
      services: { a: { pre_start: [], 'x-note': 1 } },
      networks: { n: { driver: 'bridge', ipam: {} }, m: null },
    },
    [],
  ],
  [{ services: { a: { later: 1 } } }, ['any verdict']],
  [{ services: { allowed: { later: 1 } } }, []],
  [{ later: {}, volumes: { v: { later: 1 } } }, ['any verdict', 'any verdict']],
  [{ networks: { n: { enable_ipv6: true, external: true } } }, ['a violation', 'nothing']],
])('findDifferences says which verdicts the fields %j call into question (%j)', (fields, expected) => {
  expect(findDifferences({ services: {}, ...fields }, ['allowed']).map(({ doubts }) => doubts)).toEqual(
    expected,
  );
});

it('graceMsOf reads stop_grace_period, and defaults to 10 s', () => {
  expect([{}, { stop_grace_period: '1m30.5s' }, { stop_grace_period: '20ms' }].map(graceMsOf)).toEqual([
    10_000, 90_500, 20,
  ]);
});
