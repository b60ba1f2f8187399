import { expect, it } from 'vitest';

import { restrictingOption } from './restricting-option.ts';

it.each([
  ['/usr/bin/node --no-warnings --permission server.js', '', '--permission'],
  ['node --experimental-policy=policy.json server.js', '', '--experimental-policy'],
  ['npm start', '--no-warnings --permission', '--permission'],
  ['node server.js --policy lru', '', undefined],
  ['node server.js --permission admin', '', undefined],
  ['node -- --permission', '', undefined],
  ['./server --permission', '', undefined],
  ['node --permission-audit server.js', '--title=--permission', undefined],
])('in `%s` with the NODE_OPTIONS "%s", the option that restricts Node.js is %s', (line, options, found) => {
  expect(restrictingOption(line.split(' '), options)).toBe(found);
});
