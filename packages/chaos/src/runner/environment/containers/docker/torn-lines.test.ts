import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { findTears, insertNewlines } from './torn-lines.ts';

const STAMP = '2027-01-01T00:00:01.500000000Z ';
const OWN = '2027-01-01T00:00:01.400000000Z ';
const FULL = 'x'.repeat(16_384);

it('ends the lines that an exit has torn, and no others', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'seaworthy-torn-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [log, timed] = [join(folder, 'log'), join(folder, 'timed')];
  const pieces = [
    `${OWN}ä at ${OWN}b\n`,
    'törn',
    'too',
    `${OWN}panic\n`,
    FULL,
    FULL,
    'end\n',
    FULL,
    'torn',
    'last',
  ];
  writeFileSync(log, `before\n${pieces.join('')}`);
  writeFileSync(timed, pieces.map((piece) => STAMP + piece).join(''));
  const tears = await findTears(log, 'before\n'.length, timed);
  insertNewlines(log, tears.log);
  insertNewlines(timed, tears.timed);
  const lines = [
    `${OWN}ä at ${OWN}b`,
    'törn',
    'too',
    `${OWN}panic`,
    `${FULL}${FULL}end`,
    `${FULL}torn`,
    'last',
  ];
  expect(readFileSync(log, 'utf8')).toBe(['before', ...lines].join('\n'));
  expect(readFileSync(timed, 'utf8').replaceAll(STAMP, '')).toBe(lines.join('\n'));
});
