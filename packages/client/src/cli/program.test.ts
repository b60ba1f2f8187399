import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { FakeServer } from '../testing/fake-server.test.support.ts';
import { refusal } from '../testing/model-store.test.support.ts';
import { listen, type Listening } from '../testing/web-socket-server.test.support.ts';
import { untilShown } from '../testing/until-shown.test.support.ts';
import { runProgram, type Run } from './run-program.test.support.ts';

let server: FakeServer;
let listening: Listening;

beforeEach(async () => {
  server = new FakeServer('n1');
  listening = await listen(server, () => ({
    node: 'n1',
    role: 'leader',
    term: 3,
    leader: null,
    commit: 12,
    applied: 11,
    last: 13,
  }));
});

afterEach(async () => {
  await listening[Symbol.asyncDispose]();
});

const run = (options: Run) => runProgram({ endpoints: listening.endpoint, ...options });
const cli = (...args: string[]) => run({ args });

describe('the commands', () => {
  it('put and get a value', async () => {
    expect(await cli('put', 'k', 'hello, world')).toMatchObject({
      code: 0,
      stdout: 'ok, revision 1\n',
      stderr: '',
    });
    expect(await cli('get', 'k')).toMatchObject({ code: 0, stdout: 'hello, world\n' });
    expect(await cli('get', 'k', '--serializable')).toMatchObject({ code: 0, stdout: 'hello, world\n' });
    expect(server.calls.map(({ command }) => command.request)).toMatchObject([
      { op: 'put' },
      { op: 'get', serializable: false },
      { op: 'get', serializable: true },
    ]);
  });

  it('say when there is no such key', async () => {
    expect(await cli('get', 'k')).toMatchObject({ code: 3, stdout: '', stderr: '(no key "k")\n' });
    expect(await cli('--json', 'get', 'k')).toMatchObject({ code: 3, stdout: '{"key":"k","value":null}\n' });
  });

  it('append and delete', async () => {
    await cli('append', 'k', 'a');
    expect(await cli('append', 'k', 'b')).toMatchObject({ code: 0, stdout: 'ok, revision 2\n' });
    expect(server.store.text('k')).toBe('ab');
    expect(await cli('del', 'k')).toMatchObject({ code: 0, stdout: 'deleted, revision 3\n' });
    expect(await cli('del', 'k')).toMatchObject({ code: 0, stdout: 'nothing to delete, revision 3\n' });
  });

  it('compare and set a value', async () => {
    expect(await cli('cas', '--absent', 'k', 'a')).toMatchObject({ code: 0, stdout: 'ok, revision 1\n' });
    expect(await cli('cas', 'k', 'a', 'b')).toMatchObject({ code: 0, stdout: 'ok, revision 2\n' });
    expect(await cli('cas', 'k', 'a', 'c')).toMatchObject({
      code: 3,
      stdout: 'refused: the value is "b", revision 2\n',
    });
    expect(await cli('cas', 'none', 'a', 'c')).toMatchObject({
      code: 3,
      stdout: 'refused: the key does not exist, revision 2\n',
    });
    const json = await cli('--json', 'cas', 'k', 'a', 'c');
    expect(JSON.parse(json.stdout)).toMatchObject({
      succeeded: false,
      current: { value: 'b', modRevision: 2 },
    });
  });

  it('can print only the bytes of a value, for redirecting it to a file', async () => {
    await cli('set', 'k', 'x');
    expect(await cli('get', 'k', '--raw')).toMatchObject({ code: 0, stdout: 'x' });
    expect(await cli('get', 'none', '--raw')).toMatchObject({
      code: 3,
      stdout: '',
      stderr: '(no key "none")\n',
    });
  });

  it('accept times with common units, and refuse a time without a unit', async () => {
    expect(await cli('--timeout', '1m', 'put', 'k', 'x')).toMatchObject({ code: 0, stderr: '' });
    expect((await cli('--timeout', '50', 'put', 'k', 'x')).stderr).toMatch(/such as 50s or 50ms/);
    expect(await cli('--timeout', 'soon', 'put', 'k', 'x')).toMatchObject({ code: 2 });
  });

  it('accept values that look like options', async () => {
    expect(await cli('put', 'k', '--', '--json')).toMatchObject({ code: 0 });
    expect(server.store.text('k')).toBe('--json');
    expect(await cli('put', 'k', '-5')).toMatchObject({ code: 0 });
    expect(server.store.text('k')).toBe('-5');
  });

  it('preserve every byte of a value from standard input to standard output', async () => {
    const value = new Uint8Array([0, 255, 10, 13, 128]);
    for (const command of ['put', 'append']) await run({ args: [command, 'k', '-'], stdin: value });
    await run({ args: ['cas', '--absent', 'l', '-'], stdin: value });
    expect((await cli('get', 'k')).bytes).toEqual(Buffer.from([...value, ...value, 10]));
    expect((await cli('get', 'l')).bytes).toEqual(Buffer.from([...value, 10]));
    expect(JSON.parse((await cli('--json', 'get', 'l')).stdout)).toMatchObject({
      key: 'l',
      valueBase64: Buffer.from(value).toString('base64'),
      revision: 3,
    });
  });

  it('print no control characters on a terminal', async () => {
    await cli('put', 'k', '\u001b[2J');
    expect(await run({ args: ['get', 'k'], tty: true })).toMatchObject({ stdout: '"\\u001b[2J"\n' });
    await cli('put', 'k', '\u009b2J');
    expect(await run({ args: ['get', 'k'], tty: true })).toMatchObject({ stdout: '"\\u009b2J"\n' });
    await cli('put', 'k', 'two\nlines');
    expect(await run({ args: ['get', 'k'], tty: true })).toMatchObject({ stdout: 'two\nlines\n' });
  });

  it('print JSON', async () => {
    const put = await cli('--json', 'put', 'k', 'v');
    expect(JSON.parse(put.stdout)).toEqual({ key: 'k', ok: true, revision: 1 });
    const get = await cli('get', 'k', '--json');
    expect(JSON.parse(get.stdout)).toEqual({
      key: 'k',
      value: 'v',
      revision: 1,
      createRevision: 1,
      modRevision: 1,
      version: 1,
    });
    expect(JSON.parse((await cli('--json', 'del', 'k')).stdout)).toEqual({
      key: 'k',
      existed: true,
      revision: 2,
    });
  });

  it('include status, which shows all servers', async () => {
    const endpoints = `${listening.endpoint},127.0.0.1:1`;
    const table = await run({ args: ['status'], endpoints });
    expect(table.code).toBe(0);
    const lines = table.stdout.split('\n').map((line) => line.split(/ {2,}/));
    expect(lines[0]).toEqual(['ENDPOINT', 'NODE', 'ROLE', 'TERM', 'LEADER', 'COMMIT', 'APPLIED', 'LAST']);
    expect(lines[1]).toEqual([listening.endpoint, 'n1', 'leader', '3', '-', '12', '11', '13']);
    expect(lines[2]?.[0]).toBe('127.0.0.1:1');
    expect(lines[2]?.[1]).toMatch(/^unreachable: .*ECONNREFUSED/);
    const json = JSON.parse((await run({ args: ['--json', 'status'], endpoints })).stdout) as unknown;
    expect(json).toMatchObject({
      servers: [
        { node: 'n1', commit: 12, reachable: true },
        { reachable: false, code: 'unavailable' },
      ],
    });
  });

  it('fail if status can reach no server', async () => {
    expect(await run({ args: ['status'], endpoints: '127.0.0.1:1' })).toMatchObject({ code: 1 });
  });

  it('prefer the servers in --endpoints to those in the environment', async () => {
    const args = ['--endpoints', `http://${listening.endpoint}`, 'put', 'k', 'v'];
    expect(await run({ args, endpoints: '127.0.0.1:1' })).toMatchObject({ code: 0 });
  });
});

describe('a failure', () => {
  it('is reported on standard error, with its code', async () => {
    server.onRequest = ({ reply }) => {
      reply(refusal('value_too_large'));
    };
    expect(await cli('put', 'k', 'v')).toMatchObject({
      code: 1,
      stdout: '',
      stderr: 'error: no session could be opened: refused for the test: value_too_large (value_too_large)\n',
    });
  });

  it('is reported for an unknown variable', async () => {
    const { code, stderr } = await run({ args: ['del', 'k'], env: { SEAWORTHY_ENDPOINT: 'a:1' } });
    expect([code, server.received]).toEqual([2, []]);
    expect(stderr).toMatch(/SEAWORTHY_ENDPOINT: unknown option; did you mean SEAWORTHY_ENDPOINTS/);
  });

  it('is reported as JSON with --json', async () => {
    server.onRequest = () => undefined;
    const { code, stderr } = await cli('--json', '--timeout', '100ms', 'put', 'k', 'v');
    expect(code).toBe(1);
    expect(JSON.parse(stderr)).toMatchObject({ code: 'timeout', outcome: 'none' });
  });

  it('says so if a write may or may not have happened', async () => {
    const { onRequest } = server;
    server.onRequest = (received) => {
      if (!('key' in received.command.request)) onRequest(received);
    };
    const { code, stderr } = await cli('--timeout', '0.1s', 'put', 'k', 'v');
    expect(code).toBe(1);
    expect(stderr).toMatch(/may or may not have happened.*\(outcome_unknown\)\n$/);
  });

  it('names the server that could not be reached', async () => {
    const result = await run({ args: ['--timeout', '200ms', 'get', 'k'], endpoints: '127.0.0.1:1' });
    expect(result).toMatchObject({ code: 1 });
    expect(result.stderr).toMatch(/127\.0\.0\.1:1.*ECONNREFUSED.*\(unavailable\)/);
  });
});

describe('wrong usage', () => {
  it.each<[string[], RegExp]>([
    [['get'], /missing required argument 'key'/],
    [['get', 'k', 'l'], /too many arguments/],
    [['get', 'k', '--sure'], /unknown option '--sure'/],
    [['put', 'k'], /missing required argument 'value'/],
    [['cas', 'k', 'a'], /missing required argument 'value'/],
    [['cas', '--absent', 'k', 'a', 'b'], /--absent takes no expected value/],
    [['fetch', 'k'], /unknown command 'fetch'/],
    [['gte', 'k'], /Did you mean get\?/],
    [['lst', '--limit', '3'], /unknown command 'lst'.*Did you mean list\?/],
    [['--endpoint', 'a:1', 'get', 'k'], /Did you mean --endpoints\?/],
    [['lease', 'grnat', '5s'], /Did you mean grant\?/],
    [['help', 'gte'], /Did you mean get\?/],
    [['lease', 'help', 'grnat'], /Did you mean grant\?/],
    [['backup', 'verfy', 'file'], /Did you mean verify\?/],
    [['backup', 'file', 'other'], /too many arguments/],
    [['--timeout', 'soon', 'get', 'k'], /such as 500ms/],
    [['--timeout', '0', 'get', 'k'], /--timeout above 0/],
    [['--endpoints', 'nowhere', 'get', 'k'], /host:port/],
    [['get', ''], /at least one byte/],
  ])('such as %j is reported', async (args, message) => {
    const { code, stdout, stderr } = await run({ args });
    expect([code, stdout]).toEqual([2, '']);
    expect(stderr).toMatch(message);
    expect(stderr).toMatch(/^error: .* \((usage|invalid_argument)\)\n$/s);
    expect(server.received).toEqual([]);
  });

  it('is reported without the surplus arguments, which may be a password', async () => {
    const { stderr } = await run({ args: ['user', 'set', 'ada', 'open sesame'] });
    expect(stderr).toMatch(/too many arguments/);
    expect(stderr).not.toContain('sesame');
  });

  it('is reported for a new password that is not UTF-8', async () => {
    const stdin = Buffer.from('geheimes W\xf6rtchen', 'latin1');
    const { code, stderr } = await run({ args: ['user', 'set', 'ada', '--password'], stdin });
    expect([code, stderr]).toEqual([
      2,
      'error: the password is not valid UTF-8 in line 1; save it as UTF-8 (usage)\n',
    ]);
  });

  it('is reported for an argument or a password in which Node.js has replaced bytes', async () => {
    const argument = await cli('del', 'caf\uFFFD');
    const env = { SEAWORTHY_USER: 'ada', SEAWORTHY_PASSWORD: 'W\uFFFDrtchen' };
    const password = await run({ args: ['del', 'k'], env });
    expect([argument.code, password.code, server.received]).toEqual([2, 2, []]);
    expect(argument.stderr).toMatch(/^error: argument 2 has bytes that are not UTF-8/);
    expect(password.stderr).toMatch(/^error: SEAWORTHY_PASSWORD has bytes that are not UTF-8/);
  });

  it('is reported as JSON with --json', async () => {
    const { code, stderr } = await cli('--json', 'get');
    expect(code).toBe(2);
    expect(JSON.parse(stderr)).toEqual({ error: "missing required argument 'key'", code: 'usage' });
  });

  it('is not reported for --help or --version', async () => {
    const help = await cli('--help');
    expect(help.code).toBe(0);
    expect(help.stdout).toContain('Exit codes');
    expect(await cli('help', 'cas')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('--absent') as string,
    });
    expect((await cli('--version')).stdout).toMatch(/^\d+\.\d+\.\d+\n$/);
  });
});

describe('the prompt, fed from a pipe', () => {
  const repl = (...lines: string[]) => run({ args: [], stdin: lines.join('\n') });

  it('runs one command per line', async () => {
    const { code, stdout, stderr } = await repl(
      '# a comment',
      '',
      'put greeting "hello, world"',
      'get greeting',
      'cas greeting "hello, world" bye',
      'get greeting',
      'get nothing',
      'del greeting',
    );
    expect(stderr).toBe('(no key "nothing")\n');
    expect(stdout.split('\n')).toEqual([
      'ok, revision 1',
      'hello, world',
      'ok, revision 2',
      'bye',
      'deleted, revision 3',
      '',
    ]);
    expect(code).toBe(0);
    expect(server.connections).toBe(1);
  });

  it('continues after an error, and exits with the code of the first error', async () => {
    const { code, stdout, stderr } = await repl('put k', 'nonsense', 'put "k', 'put k -', 'put k v');
    expect(stdout).toBe('ok, revision 1\n');
    expect(stderr.split('\n').map((line) => line.replace(/^error: (.{20}).*$/, '$1'))).toEqual([
      'missing required arg',
      "unknown command 'non",
      'unclosed quotation m',
      '`-` is not available',
      '',
    ]);
    expect(code).toBe(2);
  });

  it('refuses a line that is not UTF-8, and suggests a correction for a misspelt command', async () => {
    const stdin = Buffer.from('\xef\xbb\xbfput j {"a":1}\r\n# it\'s\r\nput k caf\xe9\r\ngte j\r\n', 'latin1');
    const { code, stderr } = await run({ args: [], stdin });
    expect([code, server.store.text('j'), server.calls.length]).toEqual([2, '{"a":1}', 1]);
    expect(stderr).toMatch(/^error: line 3 is not valid UTF-8.*\n.*Did you mean get\?/);
  });

  it('stops when it reads `exit` or `quit`', async () => {
    expect(await repl('put k v', 'exit', 'put k w')).toMatchObject({ code: 0, stdout: 'ok, revision 1\n' });
    expect(await repl('quit', 'put k w')).toMatchObject({ code: 0, stdout: '' });
    expect(server.store.text('k')).toBe('v');
  });

  it('prints its help', async () => {
    const { code, stdout } = await repl('help', 'help cas');
    expect(code).toBe(0);
    expect(stdout).toContain('append <key> <value>');
    expect(stdout).toContain('--absent');
  });

  it('answers in JSON with --json', async () => {
    const { stdout } = await run({ args: ['--json'], stdin: 'put k v\nget k\n' });
    expect(
      stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as unknown),
    ).toMatchObject([{ ok: true }, { value: 'v' }]);
  });

  it('shows the servers when it reads `status`', async () => {
    expect((await repl('status')).stdout).toContain('leader');
  });
});

describe('the prompt on a terminal', () => {
  it('completes commands, and remembers them', async () => {
    const { code, stdout } = await run({
      args: [],
      tty: true,
      type: async (keys, screen) => {
        await untilShown(screen, 'seaworthy> ');
        keys.write('app\t');
        await untilShown(screen, 'append ');
        keys.write('k x\r');
        await untilShown(screen, 'revision 1');
        keys.write('\u001b[A\r');
        await untilShown(screen, 'revision 2');
        keys.write('exit\r');
      },
    });
    expect(code).toBe(0);
    expect(stdout).toContain(`Connected to http://${listening.endpoint}`);
    expect(server.store.text('k')).toBe('xx');
  });

  it('cancels a command at Ctrl-C, but does not exit', async () => {
    server.onRequest = () => undefined;
    const { code, stderr } = await run({
      args: [],
      tty: true,
      type: async (keys, screen) => {
        keys.write('get k\r');
        await until('a request', () => server.received.length > 0);
        keys.write('\u0003');
        await until('the next prompt', () => screen().split('seaworthy> ').length > 2);
        keys.write('\u0003');
        await untilShown(screen, 'Ctrl-D');
        keys.write('\u0004');
      },
    });
    expect(code).toBe(0);
    expect(stderr).toBe('error: the call was aborted (aborted)\n');
  });
});
