import { expect, it } from 'vitest';
import { startKeysCli } from '../keys-cli.test.support.ts';
import { readTransaction } from './txn-reader.ts';

it('txn runs one of its two branches, and reports which', async () => {
  await using kv = await startKeysCli();
  await kv.out('put', 'a', '1');
  const plan = {
    if: [{ of: 'a', value: '1' }],
    then: [
      { put: 'a', value: '2', previous: true },
      { increment: 'n' },
      { get: { prefix: '' } },
      { delete: 'b' },
    ],
    else: [{ get: 'a' }, { get: 'none' }],
  };
  const json = JSON.stringify(plan);
  expect(await kv.out('txn', json)).toBe('ok, revision 2\nbefore: a\t1\n1\na\t2\nn\t1\ndeleted 0 keys\n');
  expect(await kv.run({ args: ['txn'], stdin: json })).toMatchObject({
    code: 3,
    stdout: 'the conditions did not hold, revision 2\na\t2\n(no keys)\n',
  });
  const { code, stdout } = await kv.cli('--json', 'txn', json);
  expect(code).toBe(3);
  expect(JSON.parse(stdout)).toMatchObject({
    succeeded: false,
    revision: 2,
    results: [{ did: 'get', items: [{ key: 'a', value: '2', modRevision: 2 }] }, { items: [] }],
  });
});

it('txn needs an argument when it is used in the interactive prompt', async () => {
  await using kv = await startKeysCli();
  const stdin = `txn '{"then": [{"put": "a", "value": "1"}]}'\ntxn\n`;
  const { code, stdout, stderr } = await kv.run({ args: [], stdin });
  expect([code, stdout]).toEqual([2, 'ok, revision 1\n']);
  expect(stderr).toMatch(/not available here/);
});

it('txn reads other encodings and base64 when told to, and never guesses the encoding', async () => {
  await using kv = await startKeysCli();
  const stdin = Buffer.from('{"then":\n[{"put": "a", "value": "M\xfcller"}]}', 'latin1');
  expect((await kv.run({ args: ['txn'], stdin })).stderr).toContain('not valid UTF-8 in line 2');
  expect(kv.server.received).toEqual([]);
  await kv.run({ args: ['txn', '--encoding', 'windows-1252'], stdin });
  await kv.out('txn', '{"encoding": "base64", "then": [{"put": "b", "value": "/w=="}]}');
  await kv.out('txn', '{"keyEncoding": "base64", "then": [{"put": "Yw==", "value": "/w=="}]}');
  expect(await kv.out('export')).toBe(
    '{"key":"a","value":"Müller","more":true}\n{"key":"b","valueBase64":"/w==","more":true}\n{"key":"c","value":"/w=="}\n',
  );
});

const nested = (depth: number): string =>
  depth === 0 ? '{}' : `{"then": [${depth === 1 ? '{"get": "a"}' : nested(depth - 1)}]}`;

it.each<[string, RegExp]>([
  ['', /expected a transaction in JSON, got nothing/],
  ['{"then": [}', /not valid JSON: Unexpected token/],
  ['[]', /^the transaction: expected an object/],
  ['{"when": []}', /^when: unknown field; expected if, then, else/],
  ['{"then": {"put": "a"}}', /^then: expected a list, got \{"put":"a"\}/],
  ['{"then": [{"get": "a"}, {"put": "a"}]}', /^then\[1\]: "value" is missing/],
  ['{"then": [{"put": "a", "value": 5}]}', /^then\[0\]\.value: expected a string, got 5/],
  ['{"then": [{"put": "a", "value": "", "vlaue": ""}]}', /^then\[0\]\.vlaue: unknown field/],
  ['{"else": [{"set": "a"}]}', /^else\[0\]: expected one of get, put/],
  ['{"then": [{"get": {"prefix": "a", "to": "b"}}]}', /^then\[0\]\.get\.to: unknown field; expected prefix/],
  ['{"then": [{"delete": ""}]}', /^then\[0\]\.delete: expected a key/],
  ['{"then": [{"increment": "a", "by": 0.5}]}', /^then\[0\]\.by: expected a whole number/],
  [
    '{"then": [{"then": [{"compact": 0}]}]}',
    /^then\[0\]\.then\[0\]\.compact: expected a whole number from 1/,
  ],
  ['{"if": [{"value": "1"}]}', /^if\[0\]: "of" is missing/],
  ['{"if": [{"of": "a"}]}', /^if\[0\]: expected one of value/],
  ['{"if": [{"of": "a", "version": 1, "is": "more"}]}', /^if\[0\]\.is: expected equal, notEqual/],
  ['{"then": [{"__proto__": 1, "get": "a"}]}', /__proto__: unknown field/],
  ['{"if": [{"of": "a", "value": "1"}],\n"if": []}', /^line 2 repeats the field "if"/],
  ['{"then": [{"increment": "a", "by": 1.0000000000000000001}]}', /would lose digits/],
  ['{"then": []}\n{"then": []}', /^line 2: expected the end/],
  [
    '{"encoding": "base64", "then": [\n{"put": "a", "value": "?"}]}',
    /expected base64, got "\?"; see line 2$/,
  ],
  [nested(9), /nested deeper than 8/],
])('txn refuses an invalid transaction: %s', (json, message) => {
  expect(() => readTransaction(json)).toThrow(message);
});

it('a transaction may use every feature of the library', () => {
  const plan = {
    if: [
      { of: { from: 'a' }, modRevision: 5, is: 'less' },
      { of: 'b', exists: false },
    ],
    then: [
      { get: { prefix: 'a' }, limit: 5, revision: 0, reverse: true, want: 'count' },
      { put: 'a', value: '', lease: 5, previous: true },
      { append: 'b', value: 'x' },
      { increment: 'n', by: -5 },
      { delete: {}, previous: true },
      ...[{ grant: 100 }, { renew: 1 }, { revoke: 1 }, { lease: 1, keys: true }, { compact: 1 }],
      { if: [{ of: 'a', exists: true }], then: [], else: [{ get: 'a' }] },
    ],
  };
  expect(readTransaction(JSON.stringify(plan))).toEqual(plan);
  expect(readTransaction(nested(8))).toBeDefined();
});
