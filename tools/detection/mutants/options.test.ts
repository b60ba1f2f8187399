import { describe, expect, it } from 'vitest';

import { runMutants } from './main.ts';
import { readOptions } from './options.ts';

const ALL = ['core', 'storage-fs', 'replica', 'kv-server', 'client', 'transport-ws'];

describe('the options', () => {
  it('have defaults', () => {
    expect(readOptions([])).toEqual({
      seed: 1,
      each: 10,
      packages: ALL,
      only: [],
      seeds: 300,
      json: null,
      marks: null,
      workers: 2,
      quick: false,
      list: false,
      help: false,
      tests: true,
    });
  });

  it('are read', () => {
    const args = [
      '--seed=2',
      '--each',
      '4',
      '--package',
      'client',
      '--package=core',
      '--seeds',
      '0',
      '--quick',
      '--list',
    ];
    expect(readOptions(args)).toMatchObject({
      seed: 2,
      each: 4,
      packages: ['core', 'client'],
      seeds: 0,
      quick: true,
      list: true,
    });
  });

  it.each([
    [['--seed', 'x'], '--seed: expected a whole number from 0 to 4294967295, found "x"'],
    [['--each=0'], '--each: expected a whole number from 1 to 1000, found "0"'],
    [['--seeds', '1.5'], '--seeds: expected a whole number from 0'],
    [['--package', 'chaos'], '--package: expected one of core, storage-fs, replica, kv-server'],
    [['--only', 'a', '--seed', '2'], '--only names the mutants; leave out --seed'],
    [['--marks', 'a', '--quick'], '--marks chooses the seeds; leave out --quick'],
    [
      ['--marks', 'a', '--package', 'kv-server'],
      '--package: expected one of core, storage-fs, replica, client',
    ],
    [['--json='], '--json: expected a file'],
    [['--sead', '2'], "Unknown option '--sead'"],
    [['all'], "Unexpected argument 'all'"],
  ])('%j is refused', (args, message) => {
    expect(() => readOptions(args)).toThrow(expect.objectContaining({ code: 'bad_arguments' }) as Error);
    expect(() => readOptions(args)).toThrow(message);
  });

  it('are explained, and mistakes reported, before anything is done', async () => {
    const lines: string[] = [];
    const run = async (arg: string): Promise<number> =>
      await runMutants([arg], '/nowhere', new AbortController().signal, (line) => lines.push(line));
    expect(await run('--help')).toBe(0);
    expect(await run('--each=x')).toBe(254);
    expect(lines).toEqual([expect.stringContaining('--seeds N'), expect.stringMatching(/^--each: expected/)]);
  });
});
