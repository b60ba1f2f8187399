import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { FINDINGS, FOLDER } from './findings.ts';

const page = ManualPage.read('reference/chaos-detection.md#jepsens-findings-found-again');
const rows = page.rows('system').map((cells) => cells.join(' '));

it("the examples folder, the manual's page and the detection suite list the same Jepsen findings", () => {
  const files = FINDINGS.map(({ name }) => `${name}.mjs`).sort();
  expect(
    readdirSync(FOLDER)
      .filter((name) => name.endsWith('.mjs'))
      .sort(),
  ).toEqual(files);
  expect(rows.map((row) => /`run (\S+)`/.exec(row)?.[1]).sort()).toEqual(files);
});

describe.each(FINDINGS)('the example $name', ({ name, hasTwin }) => {
  const source = (): string => readFileSync(join(FOLDER, `${name}.mjs`), 'utf8');

  it('cites the same analysis as the page', () => {
    const [url = 'no address'] = /https:\/\/\S+\w/.exec(source()) ?? [];
    expect(rows.find((row) => row.includes(`run ${name}.mjs`))).toContain(`(${url})`);
  });

  it('exports a safe twin if and only if the detection suite runs one', () => {
    expect(source().includes('export const safe ')).toBe(hasTwin);
  });
});
