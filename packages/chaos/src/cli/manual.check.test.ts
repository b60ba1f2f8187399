import { ManualPage } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { EXIT } from '../runner/run/exit-codes.ts';
import { RUN_FILES } from '../runner/run/storing/run-folder.ts';
import { WORKLOAD_NAMES } from '../runner/workloads/workload-names.ts';
import { NEMESIS_NAMES } from '../runner/nemesis/faults/index.ts';

describe('the manual', () => {
  it.each([
    ['faults', 'chaos-faults.md', 'Kinds', [...NEMESIS_NAMES, 'kill:ROLE', 'pause:ROLE', 'power-loss:ROLE']],
    ['workloads', 'chaos-workloads.md', 'Kinds', WORKLOAD_NAMES],
    ['files of a run', 'chaos.md', 'Stored runs and histories', Object.values(RUN_FILES)],
  ])('lists the %s', (_what, file, heading, names) => {
    expect(ManualPage.read(`reference/${file}`).section(heading).names()).toEqual([...names].sort());
  });

  it('says what each exit code means', () => {
    const rows = ManualPage.read('concepts/how-a-run-works.md#verdicts-of-a-chaos-run')
      .section('Exit codes')
      .rows();
    const meanings: Record<keyof typeof EXIT, RegExp> = {
      valid: /^valid:/,
      invalid: /^invalid:/,
      unknown: /^unknown:/,
      badArguments: /^invalid arguments/,
      crash: /^a crash/,
    };
    const expected = Object.entries(meanings).map(([name, meaning]): unknown[] => [
      `\`${EXIT[name as keyof typeof EXIT]}\``,
      expect.stringMatching(meaning),
    ]);
    expect(rows).toEqual(expected);
  });
});
