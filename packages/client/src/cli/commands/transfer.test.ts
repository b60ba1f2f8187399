import { describe, expect, it } from 'vitest';

import { refusal } from '../../testing/model-store.test.support.ts';
import { toUtf8 } from '../../text/to-utf8.ts';
import { startKeysCli } from '../keys-cli.test.support.ts';
import { readItems } from './import-reader.ts';

const GOOD = '{"key":"a","value":"1"}\n';

it('import keeps the last line for a repeated key, and export prints that line', async () => {
  await using kv = await startKeysCli();
  const last = '{"key":"a","valueBase64":"/w=="}\n';
  expect(
    await kv.run({ args: ['import', '-'], stdin: `{"key":"a","value":"1"}\r\n\n${last}` }),
  ).toMatchObject({
    code: 0,
    stderr: 'warning: line 3 repeats the key a of line 1; the last one counts\n',
  });
  expect(await kv.out('export')).toBe(last);
});

it.each(['{"key":"","value":"1"}', '{"key":"b","valueBase64":"?"}'])(
  'import writes nothing and reports the line number if a line is invalid: %s',
  async (line) => {
    await using kv = await startKeysCli();
    const stdin = Buffer.from(`${GOOD.repeat(5_000)}${line}\n${GOOD}`, 'latin1');
    const { code, stderr } = await kv.run({ args: ['import'], stdin });
    expect([code, stderr.slice(0, 17), kv.server.received]).toEqual([2, 'error: line 5001:', []]);
  },
);

it.each([
  ['txn', /^error: line 2: .*\(value_too_large\)/],
  ['put', /^stopped near line 1; 0 keys are written/],
])('import reports the line number if the cluster refuses a %s', async (op, message) => {
  await using kv = await startKeysCli();
  const { onRequest } = kv.server;
  kv.server.onRequest = (received) => {
    if (received.command.request.op === op) received.reply(refusal('value_too_large'));
    else onRequest(received);
  };
  const { code, stderr } = await kv.run({ args: ['import'], stdin: `${GOOD}{"key":"long","value":"long"}` });
  expect([code, await kv.out('export')]).toEqual([1, '']);
  expect(stderr).toMatch(message);
});

it('export and import preserve arbitrary bytes', async () => {
  await using kv = await startKeysCli();
  const texts = ['\uFEFFa', 'a\uFFFD', 'a\r\nb\u2028', '\0', '\u{e0001}😀', '"\\', '9007199254740993'];
  const samples = [...texts.map((text) => Buffer.from(text)), Buffer.from('eda080', 'hex'), Buffer.of(255)];
  const all = samples.sort((a, b) => a.compare(b)).map((bytes) => bytes.toString('base64'));
  const stdin = JSON.stringify(all.map((each) => ({ keyBase64: each, valueBase64: each })));
  await kv.run({ args: ['import'], stdin });
  const items = [...readItems(toUtf8((await kv.cli('export')).bytes, 'the export'))];
  expect(items.map(({ key, value }) => [key, value])).toEqual(samples.map((each) => [each, each]));
});

it('import reads another encoding if --encoding names it', async () => {
  await using kv = await startKeysCli();
  const stdin = Buffer.from('{"key":"caf\xe9","value":"5 \x80"}', 'latin1');
  expect((await kv.run({ args: ['import'], stdin })).stderr).toContain(
    'standard input is not valid UTF-8 in line 1; save it as UTF-8, or name its encoding with --encoding',
  );
  await kv.run({ args: ['import', '--encoding', 'cp1252'], stdin });
  expect(await kv.out('get', 'café')).toBe('5 €\n');
  const japanese = Buffer.from('{"key":"ship","value":"\x91\x44"}', 'latin1');
  await kv.run({ args: ['import', '--encoding', 'shift_jis'], stdin: japanese });
  expect(await kv.out('get', 'ship')).toBe('船\n');
});

it.each([[[]], [['--skip-existing']]])(
  'export and import %j keep keys expiring, and together',
  async (flags) => {
    await using from = await startKeysCli();
    await using to = await startKeysCli();
    await to.out('lease', 'grant', '1h');
    for (const ttl of ['10s', '20s']) await from.out('lease', 'grant', ttl);
    for (const [key, lease] of Object.entries({ a: '1', b: '2', c: '1' }))
      await from.out('put', key, '', '--lease', lease);
    await from.out('put', 'd', '');
    expect(await to.run({ args: ['import', ...flags], stdin: await from.out('export') })).toMatchObject({
      code: 0,
      stderr: '',
    });
    const lines = (await to.out('list', '--json')).trim().split('\n');
    expect(lines.map((line) => (JSON.parse(line) as { lease: number }).lease)).toEqual([2, 3, 2, 0]);
    expect([...to.model.leases.values()]).toEqual([3_600_000, 10_000, 20_000]);
  },
);

it('export leaves out a key whose lease has ended since the listing began', async () => {
  await using kv = await startKeysCli();
  await kv.out('put', 'a', '1');
  await kv.out('put', 'b', '2', '--lease', (await kv.out('lease', 'grant', '10s')).trim());
  kv.model.leases.clear();
  expect(await kv.out('export')).toBe(GOOD);
});

it('import counts a key whose lease ends before the key is written', async () => {
  await using kv = await startKeysCli();
  const { onRequest } = kv.server;
  kv.server.onRequest = (received) => {
    if (kv.model.leases.size > 0 && received.command.request.op === 'txn')
      received.reply(refusal('lease_not_found'));
    else onRequest(received);
  };
  const { code, stdout } = await kv.run({
    args: ['import'],
    stdin: '{"key":"a","value":"","lease":7,"ttlMs":1}',
  });
  expect([code, stdout]).toEqual([0, 'wrote 0 keys, 1 expired meanwhile\n']);
});

it('import takes a part of a range only with --partial', async () => {
  await using from = await startKeysCli();
  await using to = await startKeysCli();
  for (const key of ['a', 'b']) await from.out('put', key, '1');
  const [cut = ''] = (await from.out('export')).split('\n');
  from.server.onRequest = (received) => received.reply(refusal('permission_denied'));
  const failed = await from.cli('export');
  expect(failed.code).toBe(1);
  const parts = [
    '',
    '\n',
    cut,
    failed.stdout,
    failed.stdout + GOOD,
    `{"items":[${GOOD}],"next":"/v1/kv?from=b"}`,
  ];
  for (const stdin of parts) {
    const { code, stderr } = await to.run({ args: ['import'], stdin });
    expect([code, stderr]).toEqual([2, expect.stringContaining('add --partial')]);
  }
  expect(await to.out('export')).toBe('');
  for (const stdin of parts) expect((await to.run({ args: ['import', '--partial'], stdin })).code).toBe(0);
  expect(await to.out('export')).toBe(GOOD);
});

it('import refuses a page that is followed by something else than its next page', () => {
  const page = (key: string, next: string | null = null): string =>
    JSON.stringify({ items: [{ key, value: '' }], next });
  const read = (...pages: string[]): number => [...readItems(Buffer.from(pages.join('\n')))].length;
  const first = page('é 1', '/v1/kv?prefix=%C3%A9+&from=%C3%A9%202');
  expect(read(first, page('é 2'), page('other'), first, '{"items":[],"next":null}')).toBe(4);
  expect(() => read(first, page('other'))).toThrow(/not complete.*add --partial/);
  expect(() => read(first, GOOD)).toThrow(/not complete/);
});

describe('the input of import', () => {
  const read = (input: string | Buffer, warnings: string[] = []): string[][] =>
    [...readItems(toUtf8(Buffer.from(input), 'the input'), (_, message) => warnings.push(message))].map(
      ({ key, value }) => [key.toString(), value.toString()],
    );
  const items = [
    { key: 'é', value: '😀' },
    { key: 'b', value: '' },
  ];
  const lines = items.map((item) => `${JSON.stringify(item)}\r\n`);
  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

  it.each<[string, string | Buffer]>([
    ['byte order marks', lines.map((line) => `\uFEFF${line}`).join('')],
    ['UTF-16', utf16(`\uFEFF${lines.join('')}`)],
    ['an array', JSON.stringify(items, null, 2)],
    ['indented objects', items.map((item) => JSON.stringify(item, null, '\t')).join('\n')],
    [
      'pages',
      items.map((item, at) => JSON.stringify({ items: [item], next: at === 0 ? '/' : null })).join(''),
    ],
    ['base64', `{"key":"w6k=","keyEncoding":"base64","value":"8J-Y\\ngA","encoding":"base64"}${lines[1]}`],
  ])('may have %s', (_, input) => {
    const warnings: string[] = [];
    expect([read(input, warnings), warnings]).toEqual([items.map(Object.values), []]);
  });

  it.each([
    ['{"key":"b","value":9007199254740993}', 'value must be a string'],
    ['{"key":"b","value":"1","value":"2"}', 'repeats the field "value"'],
    ['{"key":"b","value":"1","valueBase64":"Mg=="}', 'has both value and valueBase64'],
    ['{"key":"\\ud800","value":"1"}', 'lone surrogate'],
    ['{"key":"b","valueBase64":"YQ==YQ=="}', 'not base64'],
    ['{"key":"b","value":"hello","encoding":"base64"}', 'not base64'],
    ['{"key":"b","value":"ff","encoding":"hex"}', 'expected "utf8" or "base64"'],
    ['{"key":"b","value":"YQ==","encodng":"base64"}', 'did you mean "encoding"'],
    ['{"key":"b","value":"1","ttl":5}', 'would change the meaning'],
    ['{"key":"b","value":"1","ttlMs":5}', 'would change the meaning'],
    ['{"key":"b","value":"1","lease":7}', 'no ttlMs says when it expires'],
    ['{"key":"b","value":"1","lease":7,"ttlMs":0}', 'above 0'],
    ['{"items":[{"key":"b","version":1}],"next":null}', 'has no value'],
    ['{"type":"delete","key":"b","value":""}', 'would change the meaning'],
    ['{"key":"Yg==","value":"YQ==","mod_revision":2}', 'etcd'],
    ['{"key":"b","value":"C:\\users"}', 'unknown escape'],
    ['[{"key":"b","value":"1"}', 'Unexpected end'],
    ['{"key":"b","value":"1', 'not closed'],
    ['['.repeat(100_000), 'nested deeper'],
  ])('is refused with the line number if it is malformed (case %#)', (line, message) => {
    expect(() => read(GOOD + line)).toThrow(new RegExp(`^line 2\\b.*${message}`));
  });

  it.each([['{"key":"a","value":"1","note":1.10}', '"note" is ignored']])(
    'causes a warning if information may be lost: %s',
    (input, message) => {
      const warnings: string[] = [];
      expect([read(input, warnings), warnings]).toEqual([[['a', '1']], [expect.stringContaining(message)]]);
    },
  );
});
