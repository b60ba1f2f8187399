import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { INITIAL_SETTINGS, parseSettings, type Settings } from '../machine/entries/settings.ts';
import { buffersFor, settingsWithin, stateMemoryOf, whyNotFitting } from './memory-budget.ts';

const MIB = 1_048_576;
const stateOf = (mebibytes: number): number => stateMemoryOf(mebibytes * MIB, {});
const quotaOf = (stateMemory: number, settings: Partial<Settings> = {}): number =>
  (settingsWithin(stateMemory, { ...INITIAL_SETTINGS, ...settings }).quotaBytes ?? NaN) / MIB;

describe('the memory budget of a node', () => {
  it('gives a valid quota that never shrinks as the amount of memory grows', () => {
    let before = 1;
    for (let bytes = MIB; bytes <= 2 ** 48; bytes = Math.ceil(bytes * 1.07)) {
      const { quotaBytes = 0 } = parseSettings(settingsWithin(stateMemoryOf(bytes, {}), INITIAL_SETTINGS));
      expect(quotaBytes).toBeGreaterThanOrEqual(before);
      before = quotaBytes;
    }
  });

  it('matches the figures in the manual', () => {
    const page = ManualPage.read('operating/deploy.md#sizing').text;
    const rows = [...page.matchAll(/^\| +([\d,]+) MiB \| +([\d,]+) MiB \| +([\d,]+) MiB \|$/gm)];
    expect(rows).toHaveLength(6);
    for (const row of rows) {
      const [memory = 0, quota = 0, answers = 0] = row.slice(1).map((text) => Number(text.replace(',', '')));
      expect(settingsWithin(stateOf(memory), INITIAL_SETTINGS)).toMatchObject({
        quotaBytes: quota * MIB,
        maxAnswerMemoryBytes: answers * MIB,
      });
    }
  });

  it('leaves memory for the configured history and buffers', () => {
    const usual = quotaOf(stateOf(2048));
    expect(quotaOf(stateOf(2048), { historyBytes: 116 * MIB })).toBe(usual - 100);
    expect(stateMemoryOf(2048 * MIB, { maxRequestMemoryBytes: 164 * MIB })).toBe(stateOf(2048) - 100 * MIB);
  });

  it('shrinks the buffers only if memory is scarce', () => {
    expect(buffersFor(512 * MIB)).toEqual({
      maxRequestMemoryBytes: 32 * MIB,
      maxLogMemoryBytes: 16 * MIB,
      snapshotEveryBytes: 64 * MIB,
    });
    expect(buffersFor(2048 * MIB)).toEqual({ maxRequestMemoryBytes: 64 * MIB, maxLogMemoryBytes: 32 * MIB });
  });

  it.each([0, 5, 400 * MIB])(
    'uses an explicit quota of %i bytes unchanged, without counting overhead against it',
    (quotaBytes) => {
      const settings = settingsWithin(stateOf(512), { ...INITIAL_SETTINGS, quotaBytes });
      expect([settings.quotaBytes, settings.quotaCountsOverhead]).toEqual([quotaBytes, undefined]);
    },
  );

  it('reports the settings that do not fit into the memory', () => {
    const why = (mebibytes: number, settings: Partial<Settings>): string | null =>
      whyNotFitting(stateOf(mebibytes), { ...INITIAL_SETTINGS, ...settings });
    const fitting = quotaOf(stateOf(512)) * MIB;
    expect([why(256, {}), why(512, { quotaBytes: fitting })]).toEqual([null, null]);
    expect(why(512, { quotaBytes: fitting + 1 })).toContain(`has room for ${fitting} bytes`);
    expect(why(512, { quotaBytes: 0 })).toContain('sets no limit');
    expect(why(128, {})).toContain('too little memory');
    expect(why(512, { historyBytes: 200 * MIB })).toContain('lower --history-bytes');
  });
});
