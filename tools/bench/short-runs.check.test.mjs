import { readdirSync, readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { SHORT_RUNS } from './short-runs.mjs';

const { scripts } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8'));
const targets = Object.keys(scripts).filter((name) => /^bench\b/.test(name));

it('every benchmark target has a short run', () => {
  expect(Object.keys(SHORT_RUNS).sort()).toEqual(targets.sort());
});

it('every benchmark program has a target', () => {
  const hasTarget = (file) => targets.some((name) => scripts[name].endsWith(` bench/commands/${file}`));
  expect(readdirSync(new URL('commands', import.meta.url)).filter((file) => !hasTarget(file))).toEqual([]);
});
