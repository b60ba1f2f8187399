import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { afterAll, describe, expect, it } from 'vitest';

import { readFaultPlan } from '../runner/run/storing/read-fault-plan.ts';
import { seriesOfMaelstrom } from './maelstrom-command.ts';
import { runCli } from './program.ts';

const NODE = fileURLToPath(new URL('../runner/test-file/maelstrom-node.test.support.mjs', import.meta.url));
const folder = await mkdtemp(join(tmpdir(), 'seaworthy-maelstrom-'));
afterAll(() => rm(folder, { recursive: true, force: true }));

async function cli(...args: string[]): Promise<{ code: number; text: string }> {
  let text = '';
  const write = (more: string): void => void (text += more);
  const code = await runCli(args, { output: { isTerminal: false, columns: 80, write }, printError: write });
  return { code, text };
}

describe('the command test', () => {
  it('makes the test strict if --strict is given', async () => {
    const output = { isTerminal: false, columns: 80, write: (): void => undefined };
    const { test } = await seriesOfMaelstrom([], { workload: 'echo', bin: NODE, strict: true }, output);
    expect(test?.strict).toBe(true);
  });

  it("accepts Maelstrom's flags, and stores a run that can be checked again", async () => {
    const flags =
      '-w txn-rw-register --node-count 2 --concurrency 2n --time-limit 2 --rate 50 –-availability total';
    const more =
      '--consistency-models PL-2,read-uncommitted --log-net-recv --no-ssh --leave-db-running --logging-json --seed 1';
    const { code, text } = await cli(
      'test',
      '--bin',
      NODE,
      '--store',
      folder,
      ...`${flags} ${more}`.split(' '),
    );
    expect(code, text).toBe(0);
    expect(text).toContain('–-availability begins with a typographic dash, and is read as --availability');
    expect(text).toMatch(/^recv .*"node_ids":\["n0","n1"\]/m);
    expect(text).toMatch(/Messages: +[\d.]+ per operation between servers/);
    expect(text).toContain('rw-register at read-committed');
    expect(text).toMatch(/Run again: +seaworthy-chaos test .*--availability total.* --seed 1/);
    expect(await cli('analyze', join(folder, 'latest'))).toMatchObject({ code: 0 });
    expect(
      await cli('check', join(folder, 'latest', 'history.jsonl'), '--model', 'txn-rw-register'),
    ).toMatchObject({ code: 0 });
  });

  it('reads -nemesis as --nemesis, and plans a long partition even in a run of 20 s', async () => {
    const flags = '-w echo --node-count 3 --time-limit 20 -nemesis partition --seed 1';
    // The plan is stored before the nodes' first answer ends the run.
    const args = ['--bin', NODE, '--store', folder, ...flags.split(' '), 'echo', 'surplus'];
    const { text } = await cli('test', ...args);
    expect(text).toContain('-nemesis lacks a hyphen, and is read as --nemesis');
    const { faults } = await readFaultPlan(join(folder, 'latest', 'plan.json'));
    // A node that gives up after a few retries would survive a short partition, so one partition must be long.
    expect(Math.max(...faults.map(({ startMs, stopMs }) => stopMs - startMs))).toBeGreaterThan(8000);
    expect(new Set(faults.map(({ action }) => action.kind)).size).toBe(2);
  });

  it.each([
    ['-w brodcast', /--workload: .*"broadcast"/],
    ['--concurrency n2', /--concurrency: expected a number such as 10, or 2n/],
    ['--availability 99', /--availability: expected total/],
    ['--nemesis partitions', /the nearest is partition/],
    ['--node-count 0', /--node-count: expected a whole number from 1 to 100/],
  ])('refuses %s', async (flags, message) => {
    expect(await cli('test', '--bin', NODE, ...flags.split(' '))).toEqual({
      code: 254,
      text: expect.stringMatching(message) as string,
    });
  });
});

describe.each(['\n', '\r\n', '\r'])('check, with the line end %j', (end) => {
  const sends = [
    ['assign', '["9" "8"]'],
    ['send', '[[:send "9" 1]]', '[[:send "9" [0 1]]]'],
  ];
  it.each([
    ['echo', [], ['echo', '"a"'], '{:type "echo_ok", :echo "a"}', '{:echo "b"}'],
    [
      'unique-ids',
      [['generate', 'nil', '9223372036854775806']],
      ['generate', 'nil'],
      '9223372036854775807',
      '9223372036854775806N',
    ],
    ['pn-counter', [['add', '-3']], ['read', 'nil'], '-3', '3'],
    ['kafka', sends, ['poll', '[[:poll]]'], '[[:poll {"9" [[0 1]]}]]', '[[:poll {"9" [[0 2]]}]]'],
  ])(
    "judges a history of %s in both of Maelstrom's file formats",
    async (model, before, last, right, wrong) => {
      const formats = [
        (type: string, f = '', value = '') => `{:type :${type}, :process 0, :f :${f}, :value ${value}}`,
        (type: string, f = '', value = '') => `0\t:${type}\t:${f}\t${value}`,
      ];
      for (const line of formats)
        for (const [code, answer] of [right, wrong].entries()) {
          const lines = [...before, [...last, answer]].flatMap(([f, value, result = value]) => [
            line('invoke', f, value),
            line('ok', f, result),
          ]);
          await writeFile(join(folder, 'history'), lines.join(end));
          expect(await cli('check', join(folder, 'history'), '--model', model)).toMatchObject({ code });
        }
    },
  );
});
