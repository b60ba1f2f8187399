import { expect, it } from 'vitest';

import { prefers } from './accept.ts';

const RAW = 'application/octet-stream';
const JSON_TYPE = 'application/json';

it.each([
  ['', false],
  ['*/*', false],
  ['text/html', false],
  [JSON_TYPE, false],
  [RAW, true],
  ['Application/Octet-Stream', true],
  [`${RAW}, */*`, true],
  [`${RAW}, ${JSON_TYPE}`, false],
  [`${RAW};q=0.5, ${JSON_TYPE}`, false],
  [`${RAW}, ${JSON_TYPE}; q=0.9`, true],
  [`${RAW};q=0, */*`, false],
  [`${RAW};q=0.4, application/*;q=0.3`, true],
  [`${JSON_TYPE};q=0.1, */*;q=0.5`, true],
])('decides whether an Accept header prefers raw bytes to JSON: "%s" (%s)', (accept, expected) => {
  expect(prefers(accept, RAW, JSON_TYPE)).toBe(expected);
});
