import { expect, it } from 'vitest';

import { check, ILLEGAL } from '../index.ts';

it('explains a violation whose values are BigInts', () => {
  const constant = {
    name: 'constant',
    init: () => 1n,
    step: (state: bigint, _: string, output: bigint | undefined) =>
      output === undefined || output === state ? state : ILLEGAL,
  };
  const result = check([{ id: 1, process: 1, input: 'get', output: 2n, call: 1, return: 2 }], constant);
  expect(result.verdict).toBe('invalid');
  expect(result.partitions[0]?.explanation?.sentence).toContain('2n');
});
