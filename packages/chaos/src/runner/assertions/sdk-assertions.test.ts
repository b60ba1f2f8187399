import { appendFileSync, closeSync, existsSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { SDK_VARIABLE, SdkOutput } from '../environment/logs/sdk-output.ts';
import { SdkAssertions } from './sdk-assertions.ts';

const KINDS = {
  always: ['always', true],
  alwaysOrUnreachable: ['always', false],
  sometimes: ['sometimes', true],
  reachable: ['reachability', true],
  unreachable: ['reachability', false],
} as const;

/** Without a condition, the record only lists the assertion. */
function record(kind: keyof typeof KINDS, condition?: boolean, message: string = kind): string {
  const [type, mustHit] = KINDS[kind];
  const fields = { assert_type: type, must_hit: mustHit, hit: condition !== undefined, message };
  return `${JSON.stringify({ antithesis_assert: { ...fields, condition: condition ?? false } })}\n`;
}

async function collecting(): Promise<{
  output: SdkOutput;
  sdk: SdkAssertions;
  path: string;
  failed: string[];
}> {
  const failed: string[] = [];
  const sdk = new SdkAssertions(({ assertion }) => failed.push(assertion.slice(1, -1)));
  const output = new SdkOutput();
  output.listener = sdk;
  await output.open();
  onTestFinished(() => output.close());
  return { output, sdk, failed, path: output.variablesOf('n1')[SDK_VARIABLE] ?? '' };
}

describe("the output of Antithesis' SDKs", () => {
  it.each([
    ['false, "details": {"ratio": NaN, "most": -Infinity}', true],
    ['true, "details": {"ratio": NaN, "text": "a \\" NaN"}', false],
    ['null', true],
    ['[]', true],
    ['3', false],
  ])('may have the condition %s, as Python writes it', (condition, fails) => {
    const failed: unknown[] = [];
    const sdk = new SdkAssertions((failure) => failed.push(failure));
    const text = record('always', false).replace('"condition":false', `"condition": ${condition}`);
    sdk.onLine('n1', { text, offset: 0, kind: 'whole' });
    expect([failed.length > 0, sdk.coverage?.losses]).toEqual([fails, []]);
  });

  it.each([
    ['always', [], false, false],
    ['always', [true], false, true],
    ['always', [true, false], true, true],
    ['alwaysOrUnreachable', [], false, true],
    ['alwaysOrUnreachable', [false], true, true],
    ['sometimes', [], false, false],
    ['sometimes', [false], false, false],
    ['sometimes', [true, false], false, true],
    ['reachable', [], false, false],
    ['reachable', [true], false, true],
    ['unreachable', [], false, true],
    ['unreachable', [false], true, true],
    ['unreachable', [true], true, true],
  ] as const)('%s with the conditions %j: fails %s, tested %s', async (kind, conditions, fails, isTested) => {
    const { output, sdk, path, failed } = await collecting();
    // A restart lists the assertion again.
    writeFileSync(path, [undefined, ...conditions, undefined].map((one) => record(kind, one)).join(''));
    await output.close();
    expect(failed).toEqual(fails ? [kind] : []);
    expect(sdk.coverage).toMatchObject({ unmet: { length: isTested ? 0 : 1 }, losses: [] });
  });

  it('has nothing to say about other records, or a last record that is torn', async () => {
    const { output, sdk, path, failed } = await collecting();
    writeFileSync(path, '{"antithesis_sdk":{}}\n{"antithesis_setup":{}}\n{"antithesis_guidance":{}}\n');
    appendFileSync(path, record('always', false, 'Go application under test compiled with CGO enabled'));
    appendFileSync(path, record('always', true).slice(0, 30));
    await output.close();
    expect([sdk.coverage, failed]).toEqual([undefined, []]);
  });

  it.each(['se}}\n', '{"antithesis_assert":{"hit":true}}\n'])(
    'reports the record %j as a loss',
    async (line) => {
      const { output, sdk, path } = await collecting();
      writeFileSync(path, line);
      await output.close();
      expect(sdk.coverage?.losses).toHaveLength(1);
    },
  );

  it('keeps the records of processes that each empty the file, and leaves nothing behind', async () => {
    const { output, sdk, path, failed } = await collecting();
    const first = openSync(path, 'w');
    await until('the file to be set aside', () => !existsSync(path));
    const second = openSync(path, 'w');
    writeSync(first, record('always', false, 'first'));
    writeSync(second, record('always', false, 'second'));
    for (const file of [first, second]) closeSync(file);
    output.variablesOf('n1');
    writeFileSync(path, record('always', false, 'restarted').trimEnd());
    await output.close();
    expect(failed.sort()).toEqual(['first', 'restarted', 'second']);
    expect(sdk.coverage?.losses).toEqual([]);
    expect(existsSync(dirname(dirname(path)))).toBe(false);
  });
});
