import { PassThrough } from 'node:stream';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { encodeCommand } from '../../wire/index.ts';
import { startKeysCli, type KeysCli } from '../keys-cli.test.support.ts';
import { runCli } from '../program.ts';
import { untilShown } from '../../testing/until-shown.test.support.ts';

let kv: KeysCli;

beforeEach(async () => {
  kv = await startKeysCli();
});

afterEach(async () => {
  await kv[Symbol.asyncDispose]();
});

const parsed = (lines: string): unknown[] =>
  lines
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);

describe('list', () => {
  beforeEach(async () => {
    for (const [key, value] of Object.entries({ 'a/1': 'one', 'a/2': 'two', b: '\u001b[2J\u009b2J', c: '"' }))
      await kv.out('put', key, value);
  });

  it('prints one line per key, whatever characters the value contains', async () => {
    expect(await kv.out('list')).toBe('a/1\tone\na/2\ttwo\nb\t"\\u001b[2J\\u009b2J"\nc\t"\\""\n');
    kv.model.pageKeys = 1;
    expect(await kv.out('list', '--keys-only', '--reverse')).toBe('c\nb\na/2\na/1\n');
    expect(await kv.out('keys', 'a/')).toBe('a/1\na/2\n');
    expect(parsed(await kv.out('list', 'a/', '--json', '--limit', '1'))).toEqual([
      {
        key: 'a/1',
        value: 'one',
        revision: 4,
        lease: 0,
        createRevision: 1,
        modRevision: 1,
        version: 1,
      },
    ]);
  });

  it('accepts ranges and revisions, and can count keys', async () => {
    expect(await kv.out('list', '--from', 'a/2', '--to', 'c', '--keys-only')).toBe('a/2\nb\n');
    expect(await kv.out('list', '--revision', '1')).toBe('a/1\tone\n');
    expect(await kv.out('list', '--count')).toBe('4\n');
    expect(await kv.out('list', 'a/', '--count', '--json')).toBe('{"count":2}\n');
    expect(await kv.out('list', '--count', '--revision', '3')).toBe('3\n');
    expect(await kv.out('list', 'none')).toBe('');
  });

  it('fetches keys no faster than its output is consumed', async () => {
    kv.model.pageKeys = 10;
    for (let key = 0; key < 200; key++) kv.model.apply(put(`n/${key}`));
    const stdout = new PassThrough({ highWaterMark: 1 });
    const io = { stdin: new PassThrough(), stdout, stderr: new PassThrough(), env: {} };
    const ended = runCli(['list', 'n/', '--endpoints', kv.endpoint], io).then(() => stdout.end());
    const pages = () => kv.server.received.filter(({ command }) => command.request.op === 'query').length;
    let lines = 0;
    for await (const chunk of stdout) {
      lines += String(chunk).split('\n').length - 1;
      expect(pages()).toBeLessThanOrEqual(lines / kv.model.pageKeys + 2);
    }
    await ended;
    expect(lines).toBe(200);
  });
});

describe('watch', () => {
  /** Runs `watch` while `changes` makes changes, until the text `last` is shown. */
  const watch = async (args: readonly string[], last: string, changes: () => Promise<void>) => {
    let interrupt = (): void => undefined;
    return await kv.run({
      args: ['watch', ...args],
      onInterruptible: (run) => (interrupt = run),
      type: async (keys, screen) => {
        await until('the watch to start', () =>
          kv.server.received.some(({ command }) => command.request.op === 'watch'),
        );
        await changes();
        await untilShown(screen, last);
        interrupt();
        keys.end();
      },
    });
  };

  it('prints changes as they happen, until Ctrl-C', async () => {
    const { code, stdout, stderr } = await watch(['a/', '--previous'], 'delete', async () => {
      await kv.out('put', 'a/1', 'one');
      await kv.out('put', 'b', 'not wanted');
      await kv.out('put', 'a/1', 'two\n');
      await kv.out('del', 'a/1');
    });
    expect([code, stderr]).toEqual([130, '']);
    expect(stdout).toBe('1\tput\ta/1\tone\t\n3\tput\ta/1\t"two\\n"\tone\n4\tdelete\ta/1\t\t"two\\n"\n');
  });

  it('begins at a past revision if asked to', async () => {
    await kv.out('put', 'k', 'v');
    await kv.out('del', 'k');
    const { stdout } = await watch(['--key', 'k', '--since', '1', '--json'], 'delete', async () => undefined);
    expect(parsed(stdout)).toEqual([
      expect.objectContaining({ type: 'put', key: 'k', value: 'v', revision: 1 }),
      { type: 'delete', key: 'k', revision: 2 },
    ]);
  });

  it('says so if changes were missed', async () => {
    kv.model.since = 5;
    const { code, stderr } = await kv.cli('watch', '--since', '1');
    expect(code).toBe(1);
    expect(stderr).toMatch(/changes were missed.*watch --since 5 \(compacted\)\n$/);
  });
});

describe('the other commands for ranges and revisions', () => {
  it('read past revisions, and compact them', async () => {
    await kv.out('put', 'k', 'old');
    await kv.out('put', 'k', 'new');
    await kv.out('put', 'k0', 'other');
    expect(await kv.out('get', 'k', '--revision', '1')).toBe('old\n');
    expect(await kv.cli('get', 'k0', '--revision', '2')).toMatchObject({
      code: 3,
      stdout: '',
      stderr: '(no key "k0")\n',
    });
    await kv.out('compact', '2');
    expect((await kv.cli('get', 'k', '--revision', '1')).stderr).toMatch(/\(compacted\)/);
  });

  it('delete keys by prefix, but delete all keys only with --all', async () => {
    for (const key of ['a/1', 'a/2', 'b']) await kv.out('put', key, 'v');
    expect(await kv.cli('del', '--prefix', '')).toMatchObject({ code: 2 });
    expect(await kv.out('del', '--prefix', 'a/')).toBe('deleted 2 keys, revision 4\n');
    expect(await kv.out('del', '--all', '--json')).toBe('{"deleted":1,"revision":5}\n');
  });

  it('increment counters, compare revisions and show previous values', async () => {
    expect(await kv.out('incr', 'n')).toBe('1\n');
    expect(await kv.out('incr', 'n', '-5')).toBe('-4\n');
    expect(await kv.out('cas', '--revision', '2', 'n', '7')).toBe('ok, revision 3\n');
    expect(await kv.cli('cas', '--revision', '2', 'n', '8')).toMatchObject({
      code: 3,
      stdout: 'refused: the value is "7" since revision 3, revision 3\n',
    });
    expect(await kv.out('put', 'n', 'x', '--previous')).toBe('ok, revision 4; the value was "7"\n');
    expect(await kv.out('put', 'm', 'x', '--previous')).toBe('ok, revision 5; the key did not exist\n');
  });

  it.each<[string[], RegExp]>([
    [['list', 'a', '--from', 'b'], /either a prefix/],
    [['list', '--limit', '0'], /whole number from 1/],
    [['list', '--count', '--limit', '1'], /cannot be used with/],
    [['watch', 'a', '--key', 'b'], /either a prefix/],
    [['get', '', '--revision', '1'], /at least one byte/],
    [['cas', '--revision', '1', 'k', 'a', 'b'], /--revision 1 takes no expected value/],
    [['del'], /missing required argument 'key'/],
    [['del', 'k', '--all'], /either a key/],
    [['incr', 'k', '1.5'], /whole number/],
    [['compact', 'all'], /whole number/],
  ])('refuse %j', async (args, message) => {
    const { code, stderr } = await kv.cli(...args);
    expect(code).toBe(2);
    expect(stderr).toMatch(message);
    expect(kv.server.received).toEqual([]);
  });
});

function put(key: string): Uint8Array {
  return encodeCommand({ op: 'put', key: Buffer.from(key), value: Buffer.from('v') });
}

describe('a prefix with *', () => {
  it.each(['keys *', 'list a*', 'list a* --count', 'export a*', 'del --prefix a*'])(
    'causes a hint that * is not a wildcard if `%s` finds nothing',
    async (line) => {
      await kv.out('put', 'ab', '1');
      const { code, stderr } = await kv.cli(...line.split(' '));
      expect(code).toBe(0);
      expect(stderr).toContain('* is not a wildcard');
      expect((await kv.cli('--json', ...line.split(' '))).stderr).toBe('');
      for (const key of ['*', 'a*']) await kv.out('put', key, '1');
      expect((await kv.cli(...line.split(' '))).stderr).toBe('');
    },
  );
});
