import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { expect, it } from 'vitest';

import { readEdnValue } from './edn-read.ts';

const TEXTS = 100;
const TEXT_BYTES = 500_000;

it.each(['"a value of some length"', ':a-keyword-of-some-length'])(
  'the EDN reader does not retain the surrounding text when it reads the value %s',
  (value) => {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc') as () => void;
    setFlagsFromString('--no-expose-gc');
    const heapBytes = (): number => (collectGarbage(), process.memoryUsage().heapUsed);
    const before = heapBytes();
    const values = Array.from({ length: TEXTS }, () =>
      readEdnValue(`${value} ;${'x'.repeat(TEXT_BYTES)}`, { line: 1, column: 1 }),
    );
    expect(heapBytes() - before).toBeLessThan((TEXTS * TEXT_BYTES) / 10);
    expect(new Set(values)).toEqual(new Set([value.replaceAll('"', '')]));
  },
);
