import { expect, it } from 'vitest';

import { lastLines } from './log-tail.ts';

const DETAILS = Array.from({ length: 12 }, (_, at) => `  field${at}: 1,`);

it('keeps an uncaught error that its details would push out', () => {
  const output = ['listening', 'Error: no such file', '    at open (fs.js:1:1) {', ...DETAILS, '}'];
  expect(lastLines(output.join('\n'))).toEqual(['Error: no such file', ...DETAILS.slice(0, 6), '}']);
});

it('gives the last lines if there is no error', () => {
  expect(lastLines(DETAILS.join('\r\n'))).toEqual(DETAILS.slice(-8));
});
