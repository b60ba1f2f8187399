import { readdirSync, readFileSync } from 'node:fs';

import { describe, expect, it } from 'vitest';

import { HELD_OUT_BUGS } from '../held-out/bugs.ts';
import { SECOND_BUGS } from '../second/bugs.ts';
import { TUNING_BUGS } from '../tuning-bugs.ts';
import { BLIND_BUGS } from './bugs.ts';

/** The failures of these tests give only counts, so that they do not disclose the bugs. */
describe('the blind set', () => {
  const bugs = Object.values(BLIND_BUGS).flat();
  const all = [...TUNING_BUGS, ...SECOND_BUGS, ...HELD_OUT_BUGS, ...bugs];

  it.each(['id', 'source'] as const)('has 20 bugs, each with a unique %s', (field) => {
    const unique = bugs.filter((bug) => all.every((other) => other === bug || other[field] !== bug[field]));
    expect([bugs.length, unique.length]).toEqual([20, 20]);
  });

  it.each(['second', 'held-out'] as const)(
    'has a server with a switch for each bug in the folder %s',
    (name) => {
      const folder = new URL(`../${name}/servers/`, import.meta.url);
      const files = readdirSync(folder);
      const code = files.map((file) => readFileSync(new URL(file, folder), 'utf8')).join('\n');
      const missing = BLIND_BUGS[name].filter(
        ({ id, server }) => !files.includes(`${server}.ts`) || !code.includes(`== '${id}'`),
      );
      expect(missing.length).toBe(0);
    },
  );
});
