import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { moduleOf, NODE_FLAGS, TestProcess } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { event, run } from './cli/run.test.support.ts';
import { builtInModels } from './models/built-in.ts';

const VALID = [
  event(1, 'invoke', 'put', 'a'),
  event(1, 'ok', 'put'),
  event(2, 'invoke', 'get'),
  event(2, 'ok', 'get', 'a'),
];
const INVALID = [...VALID, event(3, 'invoke', 'get'), event(3, 'ok', 'get', null)];

describe('porcupine check', () => {
  it('exits with 0 for a valid history', async () => {
    const { code, out, err } = await run(['check', 'h.jsonl', '--model', 'kv'], VALID.join('\n'));
    expect({ code, err }).toEqual({ code: 0, err: '' });
    expect(out).toMatch(
      /^valid: 2 operations \(0 of unknown outcome\) in 1 partition, checked by unique-writes in \d+\.\d\d s\n$/,
    );
  });

  it('exits with 1 and prints an explanation for an invalid history', async () => {
    const { code, out } = await run(['check', 'h.jsonl', '--model=register'], INVALID.join('\n'));
    expect(code).toBe(1);
    expect(out.split('\n').slice(1)).toEqual([
      'key k: invalid',
      '  process 3\'s read (index 4–5) on key k returned nothing, but it began after process 1\'s write of "a" (index 0–1) had ' +
        'finished, and nothing deleted the key afterwards',
      '  These operations cannot be ordered:',
      '    process 1: write "a"  [0, 1]',
      '    process 3: read -> nothing  [4, 5]',
      '  The history is linearizable until just before operation 4 returns. By then 2 operations had completed, and the state was: "a"',
      '',
    ]);
  });

  it('prints no control characters, whatever the keys contain', async () => {
    const { out } = await run(
      ['check', 'h', '--model', 'kv'],
      INVALID.join('\n').replaceAll('"key":"k"', '"key":"\\u001b[2J"'),
    );
    expect(out).toContain('key \\u001b[2J: invalid');
    expect(out).not.toContain('\u001b');
  });

  it('prints JSON', async () => {
    const { code, out } = await run(['check', 'h.jsonl', '--model', 'kv', '--json'], INVALID.join('\n'));
    expect(code).toBe(1);
    expect(JSON.parse(out)).toMatchObject({
      verdict: 'invalid',
      model: 'kv',
      partitions: [
        {
          key: 'k',
          verdict: 'invalid',
          operations: 3,
          longestPartial: { ordered: 2, state: '"a"', blocked: [4] },
          explanation: { kind: 'lost-write', minimal: true, operations: [{ id: 0 }, { id: 4 }] },
        },
      ],
      stats: { operations: 3 },
    });
    expect(out).not.toContain('"order"');
  });

  it('prints complete orders with --orders', async () => {
    const args = ['check', 'h.jsonl', '--model', 'kv', '--json', '--orders'];
    const invalid = await run(args, INVALID.join('\n'));
    expect(JSON.parse(invalid.out)).toMatchObject({
      partitions: [{ longestPartial: { order: [0, 2] }, explanation: { prefix: { order: [0, 2] } } }],
    });
    const valid = await run(args, VALID.join('\n'));
    const [partition] = (JSON.parse(valid.out) as { partitions: { linearization: number[] }[] }).partitions;
    expect(partition?.linearization).toContain(0);
  });

  it('prints valid JSON for an operation that never returned', async () => {
    const open = [event(1, 'invoke', 'put', 'a'), event(2, 'invoke', 'get'), event(2, 'ok', 'get', 'b')];
    const { out } = await run(['check', 'h.jsonl', '--model', 'kv', '--json'], open.join('\n'));
    expect(JSON.parse(out)).toMatchObject({ verdict: 'invalid', stats: { optional: 1 } });
  });

  it('exits with 2 when a limit is reached', async () => {
    const time = await run(['check', 'h.jsonl', '--model', 'kv', '--time-limit', '1e-9'], INVALID.join('\n'));
    expect(time.code).toBe(2);
    expect(time.out).toContain('unknown (time): 3 operations');
    const memory = await run(
      ['check', 'h.jsonl', '--model', 'kv', '--memory-limit', '0.0001'],
      INVALID.join('\n'),
    );
    expect(memory.code).toBe(2);
    expect(memory.out).toContain('key k: unknown (memory)');
    const json = await run(
      ['check', 'h', '--model', 'kv', '--memory-limit', '0.0001', '--json'],
      INVALID.join('\n'),
    );
    expect(JSON.parse(json.out)).toMatchObject({ verdict: 'unknown', reason: 'memory' });
  });

  it('prints its help', async () => {
    expect(await run(['--help'])).toMatchObject({ code: 0, err: '' });
    expect((await run(['-h'])).out).toContain('Exit codes: 0 valid, 1 invalid, 2 unknown, 254');
  });

  it.each([
    ['orders without JSON', ['check', 'a', '--model', 'kv', '--orders'], '--orders requires --json'],
    ['no command', [], 'expected the command check, found nothing'],
    ['an unknown command', ['verify', 'h'], 'expected the command check, found verify'],
    ['no file', ['check', '--model', 'kv'], 'expected a history FILE'],
    ['two files', ['check', 'a', 'b', '--model', 'kv'], 'unexpected arguments after FILE: b'],
    ['no model', ['check', 'a'], 'expected --model to be one of kv, register, '],
    [
      'an unknown model',
      ['check', 'a', '--model', 'ledger'],
      `expected --model to be one of ${[...builtInModels.keys()].join(', ')}, rw-register, bank, long-fork, or the path of a module, found ledger`,
    ],
    ['a module that is not there', ['check', 'a', '--model', './no.mjs'], 'cannot load the model ./no.mjs: '],
    [
      'an unknown format',
      ['check', 'a', '--model', 'kv', '--format', 'csv'],
      'expected --format to be one of jsonl, edn, porcupine-kv, porcupine-etcd, json, jepsen-txt, jepsen-log, found csv',
    ],
    [
      'a bad number of workers',
      ['check', 'a', '--model', 'kv', '--workers', '0'],
      'expected --workers to be a whole number from 1 to 1024, found 0',
    ],
    [
      'an unknown encoding',
      ['check', 'a', '--model', 'kv', '--encoding', 'klingon'],
      'expected --encoding to be an encoding such as utf-8, utf-16le or latin1, found klingon',
    ],
    [
      'an unknown meaning',
      ['check', 'a', '--model', 'kv', '--nil', 'zero'],
      'expected --nil to be one of absent, unknown, found zero',
    ],
    [
      'a value to begin with where there is none',
      ['check', 'a', '--model', 'queue', '--initial', '0'],
      '--initial applies only to the built-in models of registers and keys, not to queue',
    ],
    ['an unknown option', ['--hlep'], 'unknown option --hlep\nTry porcupine --help.\n'],
    ['an unknown short option', ['check', 'a', '--json', '-x'], 'unknown option -x\n'],
    ['an unknown option with a value', ['check', 'a', '--modle=kv'], 'unknown option --modle\n'],
    [
      'a bad time limit',
      ['check', 'a', '--model', 'kv', '--time-limit', 'soon'],
      'expected --time-limit to be a positive number of seconds, found soon',
    ],
    [
      'a bad memory limit',
      ['check', 'a', '--model', 'kv', '--memory-limit', ''],
      'expected --memory-limit to be a positive number of megabytes, found ',
    ],
    [
      'a file that cannot be read',
      ['check', 'a', '--model', 'kv'],
      "cannot read a: ENOENT: no such file or directory, open 'a'",
    ],
  ])('exits with 254 for a usage error: %s', async (_name, args, message) => {
    const { code, out, err } = await run(args);
    expect({ code, out }).toEqual({ code: 254, out: '' });
    expect(err).toContain(`porcupine: ${message}`);
  });

  it('exits with 254 for a malformed history', async () => {
    const { code, err } = await run(
      ['check', 'a', '--model', 'kv'],
      `${VALID.join('\n')}\n${event(2, 'ok', 'get', 1)}`,
    );
    expect(code).toBe(254);
    expect(err).toContain(
      'a: line 5, column 12: expected an invocation by process 2 before its completion, found ok',
    );
  });

  it('exits with 254 for bytes that are not UTF-8', async () => {
    const { code, err } = await run(['check', 'a', '--model', 'kv'], '', {
      async *read() {
        const [first = '', second = ''] = VALID;
        yield Buffer.from(`${first}\n${second.slice(0, 9)}`);
        yield Buffer.from([0xc3, 0xa4, 0xe2, 0x82]);
        yield Buffer.from([0xac, 0x41, 0xff, 0x41]);
      },
    });
    expect(code).toBe(254);
    expect(err).toContain('a: line 2, column 13: expected text in UTF-8, found the byte 0xff');
  });

  it('reads the history in the format given by --format, and otherwise detects the format', async () => {
    const log = 'INFO  jepsen.util - 0 :invoke :write 1\nINFO  jepsen.util - 0 :ok :write 1\n';
    expect((await run(['check', 'a', '--model', 'register'], log)).code).toBe(0);
    const { code, err } = await run(['check', 'a', '--model', 'register', '--format', 'jsonl'], log);
    expect(code).toBe(254);
    expect(err).toContain('a: line 1, column 1: expected an event in JSON, found a syntax error');
  });

  it('writes a picture of the history with --html', async () => {
    const written: string[] = [];
    const args = ['check', 'runs/h.jsonl', '--model', 'kv', '--html', 'out.html'];
    const { code } = await run(args, INVALID.join('\n'), {
      writeFile: async (path, page) => void written.push(path, page),
    });
    expect(code).toBe(1);
    expect(written).toEqual(['out.html', expect.stringContaining('<title>Invalid: h.jsonl</title>')]);
    const failed = await run(args, VALID.join('\n'), {
      writeFile: async () => {
        throw Object.assign(new Error('EACCES: permission denied'), { syscall: 'open' });
      },
    });
    expect(failed).toMatchObject({ code: 254, out: '' });
    expect(failed.err).toContain('cannot write out.html: EACCES');
  });

  it('checks in worker threads with --workers', async () => {
    const { code, out } = await run(['check', 'a', '--model', 'kv', '--workers', '2'], INVALID.join('\n'));
    expect(code).toBe(1);
    expect(out).toContain('key k: invalid');
  });

  it('shows its progress on a terminal, and erases that line afterwards', async () => {
    const history = Array.from({ length: 40 }, (_, i) => event(i, 'invoke', 'push', i));
    for (let i = 0; i < 40; i++) history.push(event(i, 'ok', 'push'));
    history.push(event(0, 'invoke', 'pop'), event(0, 'ok', 'pop', 'nothing like it'));
    const interrupt = new AbortController();
    let err = '';
    const { code, out } = await run(['check', 'a', '--model', 'stack'], history.join('\n'), {
      columns: 60,
      signal: interrupt.signal,
      err(text) {
        err += text;
        interrupt.abort();
      },
    });
    expect(code).toBe(2);
    const [, line = '', ...rest] = err.split('\r');
    expect(line).toMatch(/^1 s, 0 of 41 operations done, [\d,]+ steps/);
    expect(line.length).toBeLessThan(60 + '\u001b[K'.length);
    expect(rest.at(-1)).toBe('\u001b[K');
    expect(out).toContain('unknown (aborted): 41 operations');
  });

  it('exits with 2 when it is interrupted while it reads the history', async () => {
    const interrupt = new AbortController();
    const { code, out, err } = await run(['check', 'a', '--model', 'kv'], '', {
      signal: interrupt.signal,
      async *read() {
        yield Buffer.from(VALID.join('\n'));
        interrupt.abort();
        throw new Error('The operation was aborted');
      },
    });
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toBe('porcupine: interrupted before the history was read\n');
  });

  it('exits with 255 when it crashes', async () => {
    const { code, err } = await run(['check', 'a', '--model', 'kv'], VALID.join('\n'), {
      out: () => {
        throw new Error('the pipe is gone');
      },
    });
    expect(code).toBe(255);
    expect(err).toContain('internal error: Error: the pipe is gone');
  });
});

/**
 * A model whose search never ends: every order leads to a different state, and none is legal. It prints a line when the
 * search has begun.
 */
const ENDLESS = `
import { ILLEGAL } from ${JSON.stringify(moduleOf(new URL('./index.ts', import.meta.url)).href)};
let begun = false;
export default {
  name: 'endless',
  init: () => '',
  step(state, input) {
    if (!begun) process.stderr.write('begun\\n');
    begun = true;
    return input === 39 ? ILLEGAL : state + ' ' + input;
  },
  readInput: ({ fields }) => fields.value,
  readOutput: () => null,
};
`;
/** A model that throws at the first read. */
const BROKEN = `
import { register } from ${JSON.stringify(moduleOf(new URL('./index.ts', import.meta.url)).href)};
export default {
  ...register,
  name: 'broken',
  fastPaths: [],
  step(state, input, output) {
    if (input.f === 'read') throw new RangeError('no reads, please');
    return register.step(state, input, output);
  },
};
`;

describe('the command', () => {
  let directory: string;
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'porcupine-'))));
  afterEach(() => rmSync(directory, { recursive: true }));

  const program = fileURLToPath(moduleOf(new URL('./cli.ts', import.meta.url)));
  const start = (script: string, ...args: string[]) =>
    new TestProcess(process.execPath, [...NODE_FLAGS, script, ...args], {
      stdio: 'pipe',
    });
  const file = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  async function finish(command: TestProcess) {
    const status = await command.exited();
    return { status, stdout: command.stdout, stderr: command.stderr };
  }

  it('runs through a symbolic link, as npm installs it', async () => {
    const link = join(directory, 'porcupine.ts');
    symlinkSync(program, link);
    const history = file('history.jsonl', INVALID.join('\n'));
    const { status, stdout, stderr } = await finish(start(link, 'check', history, '--model', 'kv'));
    expect({ status, stderr }).toEqual({ status: 1, stderr: '' });
    expect(stdout).toContain('key k: invalid');
  });

  it('reads the standard input', async () => {
    const command = start(program, 'check', '-', '--model', 'kv');
    command.child.stdin?.end(INVALID.join('\n'));
    expect(await finish(command)).toMatchObject({ status: 1, stderr: '' });
  });

  it('refuses a directory', async () => {
    const { status, stderr } = await finish(start(program, 'check', directory, '--model', 'kv'));
    expect(status).toBe(254);
    expect(stderr).toContain(`cannot read ${directory}: EISDIR`);
  });

  it('prints a partial result when it is interrupted', async () => {
    const model = file('endless.mjs', ENDLESS);
    const events = (type: string) =>
      Array.from({ length: 40 }, (_, i) => JSON.stringify({ process: i, type, f: 'x', value: i }));
    const history = file('history.jsonl', [...events('invoke'), ...events('ok')].join('\n'));
    const command = start(program, 'check', history, '--model', model);
    await command.until('the model to load', ({ stderr }) => stderr !== '');
    command.child.kill('SIGINT');
    const { status, stdout } = await finish(command);
    expect(status).toBe(2);
    expect(stdout).toContain('unknown (aborted): 40 operations');
  });

  it('exits when it is interrupted while it waits for input', async () => {
    const model = file('loud.mjs', `process.stderr.write('loaded\\n');${ENDLESS}`);
    const command = start(program, 'check', '-', '--model', model);
    command.child.stdin?.write(VALID.join('\n'));
    await command.until('the model to load', ({ stderr }) => stderr !== '');
    command.child.kill('SIGINT');
    expect(await finish(command)).toEqual({
      status: 2,
      stdout: '',
      stderr: 'loaded\nporcupine: interrupted before the history was read\n',
    });
  });

  it.each(['1', '2'])(
    'blames the model for an exception, and names the operation (workers: %s)',
    async (workers) => {
      const model = file('broken.mjs', BROKEN);
      const history = file('history.jsonl', VALID.join('\n'));
      const command = start(program, 'check', history, '--model', model, '--workers', workers);
      const { status, stderr } = await finish(command);
      expect(status).toBe(255);
      expect(stderr).toContain(
        'porcupine: the step function of model broken threw on operation 2: RangeError: no reads, please\noperation: {"id":2,',
      );
    },
  );

  it.each([
    ['export default 1;', 'expected the export default of '],
    ['export default { name: "m", init() {}, step() {} };', 'needs readInput and readOutput'],
    ['throw new Error("not today");', 'not today'],
  ])('refuses a model whose source is %s', async (source, message) => {
    const command = start(program, 'check', file('h.jsonl', ''), '--model', file('model.mjs', source));
    const { status, stderr } = await finish(command);
    expect(status).toBe(254);
    expect(stderr).toContain(message);
  });
});
