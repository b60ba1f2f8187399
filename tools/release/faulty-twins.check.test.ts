import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { FAULTY_TWINS } from './faulty-twins.test.support.ts';
import { fileOf, releasesWith } from './releases.ts';

const PROGRAMS = fileURLToPath(new URL('programs', import.meta.url));

/** Finds `checker` as a property, a method or a shorthand, outside line comments. */
function hasChecker(file: string | URL): boolean {
  return /\bchecker\s*[:(,}]/.test(readFileSync(file, 'utf8').replaceAll(/\/\/ .*/g, ''));
}

it('every released program with its own checker has a faulty variant that the checker must catch', () => {
  const withChecker = readdirSync(PROGRAMS, { recursive: true, encoding: 'utf8' })
    .filter((file) => /^\d.*\.[cm]?[jt]s$/.test(file) && hasChecker(join(PROGRAMS, file)))
    .map((file) => file.replaceAll(sep, '/'));
  expect(new Set(FAULTY_TWINS.map(({ file }) => file))).toEqual(new Set(withChecker));
});

it('no example in a released manual has its own checker', () => {
  expect(releasesWith('manual.md').filter((release) => hasChecker(fileOf(release, 'manual.md')))).toEqual([]);
});
