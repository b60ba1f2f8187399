import { describe, expect, it } from 'vitest';
import { checkHistory } from '../check.ts';
import { parseTransactions } from '../isolation/read/read-transactions.ts';
import { builtInModels } from '../models/built-in.ts';
import { mutex } from '../models/mutex/model.ts';
import { kv } from '../models/register/kv.ts';
import { register } from '../models/register/register.ts';
import type { HistoryEvent } from './event.ts';
import { HISTORY_FORMATS } from './format.ts';
import type { HistoryFormat } from './format.ts';
import { HistoryReader, parseHistory, readHistoryStream } from './history.ts';
import type { History } from './history.ts';
import { HistoryTextError } from './place.ts';

const LABS = `{:process 0, :type :invoke, :f :put, :key "0", :value "a"}
{:process 1, :type :invoke, :f :append, :key "0", :value "b \\" }"}
{:process 0, :type :ok, :f :put, :key "0", :value "a"}
{:process 1, :type :ok, :f :append, :key "0", :value "b \\" }"}
{:process 0, :type :invoke, :f :get, :key "1", :value nil}
{:process 0, :type :ok, :f :get, :key "1", :value ""}
`;
const LOG = `INFO  jepsen.core - Worker 0 starting
INFO  jepsen.util - 0\t:invoke\t:read\tnil
INFO  jepsen.util - 1\t:invoke\t:cas\t[3 4]
INFO  jepsen.util - 0\t:ok\t:read\tnil
INFO  jepsen.util - 1\t:fail\t:cas\t[3 4]
2014-09-01 INFO  jepsen.util - :nemesis\t:info\t:start\t"cut off n1"
INFO  jepsen.util - 0\t:invoke\t:write\t2
INFO  jepsen.util - 0\t:info\t:write\t:timed-out
INFO  jepsen.util - 2   :invoke   :read   nil
INFO  jepsen.util - 2   :fail   :read   :timed-out
INFO  jepsen.util - 3\t:invoke\t:cas\t[2 0]
INFO  jepsen.util - 3\t:ok\t:cas\t[2 0]
`;
const EDN = `; etcd, 5 nodes
[{:process 0, :type :invoke, :f :write, :value 3, :time 100, :index 0}
 {:process :nemesis, :type :info, :f :start-partition, :value {:id "p1"}, :time 101}
 #jepsen.history.Op{:process 1, :type :invoke, :f :cas, :value [3 4]
   ; what it found is not recorded
   :time 90}
 {:process 0, :type :ok, :f :write, :value 3} #_{:process 9}
 {:process 1, :type :fail, :f :cas, :value [3 4], :error :did-not-match}
 {:process 2, :type :invoke, :f :cas, :value [3 5N]}
 {:process 2, :type :ok, :f :cas, :value [3 5]}
 {:process 3, :type :invoke, :f :read, :value nil, :index -1}
 {:process 3, :type :info, :f :read, :error [:timeout "slow"]}]`;

const TXT = `0\t:invoke\t:write\t"a\\tb"
:nemesis\t:info\t:start\t#object[n1 0x1 "cut off"]
0\t:info\t:write\t"a\\tb"\tConnection refused (n1)
1\t:invoke\t:cas\t["a\\tb" 2]
1\t:ok\t:cas\t["a\\tb" 2]
2\t:invoke\t:cas\t[2 3]
2\t:fail\t:cas\t[2 3]\t:did-not-match
`;
const JEPSEN_LOG = `2026-01-05 10:00:00,001{GMT}\tINFO\t[main] jepsen.core: Test version 1
2026-01-05 10:00:00,001{GMT}\tINFO\t[main] jepsen.util: Waiting for 0 nodes
${TXT.replace(/^/gm, '2026-01-05 10:00:00,002{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ').replace(/[^\n]*$/, '')}java.lang.Exception: oops
\tat jepsen.core
`;

/** Describes each operation in one line, with its input and output. */
function tell({ operations, failed, nemesis }: History<unknown, unknown>): string[] {
  const line = (word: string) => (operation: (typeof operations)[number]) => {
    const { process, input, output, return: end } = operation;
    return `${process} ${word}${end === Infinity ? '?' : ''} ${JSON.stringify(input)} -> ${JSON.stringify(output)}`;
  };
  return [
    ...operations.map(line('did')),
    ...failed.map(line('failed')),
    ...nemesis.map(({ f, fields }) => `nemesis ${f} ${JSON.stringify(fields['value'])}`),
  ];
}

describe("the logs of Porcupine's key-value labs", () => {
  it('use the empty string to mean that a key is absent', () => {
    expect(tell(parseHistory(LABS, kv, { format: 'porcupine-kv' }))).toEqual([
      '0 did {"f":"write","key":"0","value":"a"} -> null',
      '1 did {"f":"append","key":"0","value":"b \\" }"} -> null',
      '0 did {"f":"read","key":"1"} -> null',
    ]);
  });

  it('may contain puts and appends of the empty string', () => {
    const text = `
{:process 0, :type :invoke, :f :put, :key "0", :value ""}
{:process 0, :type :ok, :f :put, :key "0", :value ""}
{:process 0, :type :invoke, :f :append, :key "0", :value ""}
{:process 0, :type :ok, :f :append, :key "0", :value ""}`;
    expect(tell(parseHistory(text, kv, { format: 'porcupine-kv' }))).toEqual([
      '0 did {"f":"delete","key":"0"} -> null',
      '0 did? {"f":"read","key":"0"} -> undefined',
    ]);
  });
});

describe("Jepsen's logs of etcd", () => {
  it('are read as operations, with a failed compare-and-set counted as refused', () => {
    expect(tell(parseHistory(LOG, register, { format: 'porcupine-etcd' }))).toEqual([
      '0 did {"f":"read","key":null} -> null',
      '1 did {"f":"cas","key":null,"expected":3,"value":4} -> false',
      '0 did? {"f":"write","key":null,"value":2} -> undefined',
      '3 did {"f":"cas","key":null,"expected":2,"value":0} -> true',
      '2 failed {"f":"read","key":null} -> undefined',
      'nemesis start "cut off n1"',
    ]);
  });

  it.each([
    ['INFO  jepsen.util - ', 21, 'an operation such as 0 :invoke :read nil', 'the end of the line'],
    ['INFO  jepsen.util - 0 invoke :read', 21, 'an operation such as 0 :invoke :read nil', '0 invoke :read'],
    ['INFO  jepsen.util - 0 :invoke :write [', 39, 'a value', 'the end'],
    ['INFO  jepsen.util - 0 :invoke :write 1 2', 40, 'one value', '2'],
    ['INFO  jepsen.util - 0 :start :read nil', 23, '"type" to be invoke, ok, fail or info', '"start"'],
    ['INFO  jepsen.util - 0 :invoke :frob nil', 31, '"f" to be one of read, get, write, put, cas', '"frob"'],
  ])('are refused with the column of the error: %s', (line, column, expected, found) => {
    expect(() => parseHistory(`${LOG}${line}`, register, { format: 'porcupine-etcd' })).toThrow(
      `line 13, column ${column}: expected ${expected}, found ${found}`,
    );
  });
});

describe("Jepsen's EDN", () => {
  const expected = [
    '0 did {"f":"write","key":null,"value":3} -> null',
    '2 did {"f":"cas","key":null,"expected":3,"value":5} -> true',
    '3 did? {"f":"read","key":null} -> undefined',
    '1 failed {"f":"cas","key":null,"expected":3,"value":4} -> undefined',
    'nemesis start-partition {"id":"p1"}',
  ];

  it('is read from a vector that contains tags, comments and discarded values', () => {
    expect(tell(parseHistory(EDN, register))).toEqual(expected);
  });

  it('is read from consecutive maps, and from a list of maps', () => {
    expect(tell(parseHistory(EDN.replace('[{', '{').replace(/\]$/, ''), register))).toEqual(expected);
    expect(tell(parseHistory(EDN.replace('[{', '({').replace(/\]$/, ')'), register))).toEqual(expected);
  });

  it.each(['\r\n', '\r'])('is read with the line end %j, which also ends a comment', (end) => {
    expect(tell(parseHistory(EDN.replaceAll('\n', end), register))).toEqual(expected);
  });

  it('may give keys as [key value] tuples, even if a completion omits the tuple', () => {
    const text = `[{:process 0 :type :invoke :f :read :value ["a" nil]}
      {:process 1 :type :invoke :f :cas :value [7 [1 2]]}
      {:process 0 :type :ok :f :read :value ["a" 5]}
      {:process 1 :type :info :f :cas :value :timeout}
      {:process 2 :type :invoke :f :write :value [:b 3]}
      {:process 2 :type :ok :f :write :value [:b 3]}]`;
    expect(tell(parseHistory(text, register))).toEqual([
      '0 did {"f":"read","key":"a"} -> 5',
      '1 did? {"f":"cas","key":7,"expected":1,"value":2} -> undefined',
      '2 did {"f":"write","key":":b","value":3} -> null',
    ]);
    const mixed = text.replace(':value [:b 3]}', ':value 3}');
    expect(() => parseHistory(mixed, register)).toThrow(
      'line 5, column 50: expected :value to be [key value], as in the first operation, found 3',
    );
  });

  it('treats the pair in a compare-and-set as its two arguments, not as a key and a value', () => {
    const text = '{:process 0 :type :invoke :f :cas :value [1 2]}';
    expect(tell(parseHistory(text, register))).toEqual([
      '0 did? {"f":"cas","key":null,"expected":1,"value":2} -> undefined',
    ]);
  });

  it('may contain characters, escapes, keywords, sets and decimals', () => {
    const read = (value: string) => {
      const text = `{:process 0 :type :invoke :f :write :value ${value}}`;
      const [operation] = parseHistory(text, register, { format: 'edn' }).operations;
      return operation?.input.f === 'write' ? operation.input.value : undefined;
    };
    expect(read('"a\\n\\u00e4\\"\\\\"')).toBe('a\nä"\\');
    expect(read('\\a')).toBe('a');
    expect(read('\\newline')).toBe('\n');
    expect(read('\\u00e4')).toBe('ä');
    expect(read('\\}')).toBe('}');
    expect(read(':yes')).toBe(':yes');
    expect(read('sym')).toBe('sym');
    expect(read('-1.5e3')).toBe(-1500);
    expect(read('2.50M')).toBe(2.5);
    expect(read('+7N')).toBe(7);
    // This integer becomes a string, because a JavaScript number would round it.
    expect(read('9007199254740993')).toBe('9007199254740993');
    expect(read('+9007199254740993N')).toBe('9007199254740993');
    expect(read('#inst "2014-01-01"')).toBe('2014-01-01');
    expect(read('#_ #_ 1 2 3')).toBe(3);
    expect(() => read('#{1 [2 (true)]}')).toThrow('found [2,[true]]');
    expect(() => read('{:a 1 "b" {[1] 2}}')).toThrow('found {"a":1,"b":{"[1]":2}}');
  });

  it.each([
    ['{:process 0, :type :invoke', 1, 27, 'a closing }', 'the end of the text'],
    ['{:process 0 :type :invoke :f}', 1, 29, 'a value for f', '}'],
    ['; a comment\n\n{:process 0 :f "open', 3, 21, 'a closing "', 'the end of the text'],
    ['{:process 0\n :type [1 2}', 2, 12, 'a closing ]', '}'],
    ['{:process 0}', 1, 1, '"type"', 'nothing'],
    ['oops {:process 0}', 1, 1, 'a map for each operation', 'oops {:process 0}'],
    ['#{{:process 0}}', 1, 2, 'a map for each operation', '#{'],
    ['[[1 2]]', 1, 2, 'a map for each operation', '[1 2]]'],
    ['[{:process :zero :type :invoke :f :read}]', 1, 12, '"process" to be', '"zero"'],
    ['{:process 0 :type :launch :f :read}', 1, 19, 'invoke, ok, fail or info', '"launch"'],
    ['{:process 0 :value 1/2}', 1, 20, 'a number', '1/2}'],
    ['{:process 0 :value "\\q"}', 1, 21, 'an escape such as', '\\q'],
    ['{:process 0 :value \\wrong}', 1, 20, 'a character such as', '\\wrong'],
    ['{:process 0 :value # 1}', 1, 21, 'a tag after #', '1}'],
    [`{:process 0 :value ${'['.repeat(70)}`, 1, 83, 'values nested at most 64 deep', '['],
    [`{:process 0 :value ${'#_'.repeat(220)}}`, 1, 422, 'values nested at most 200 deep', 'more'],
  ])('is refused at the position of the error: %s', (text, line, column, expected, found) => {
    const parse = () => parseHistory(text, register, { format: 'edn' });
    expect(parse).toThrow(HistoryTextError);
    expect(parse).toThrow(expect.objectContaining({ line, column }));
    expect(parse).toThrow(
      new RegExp(
        `^line ${line}, column ${column}: expected .*${RegExp.escape(expected)}.*${RegExp.escape(found)}`,
      ),
    );
  });

  it('is refused if its vector is never closed', () => {
    const text = '[{:process 0 :type :invoke :f :read}\n';
    expect(() => parseHistory(text, register)).toThrow(
      'line 2, column 1: expected a closing ], found the end of the text',
    );
  });

  it('is refused if an operation completes at an earlier time than it was invoked', () => {
    const text =
      '{:process 0 :type :invoke :f :read :time 5}\n{:process 0 :type :ok :f :read :value 1 :time 4}';
    expect(() => parseHistory(text, register)).toThrow(
      'line 2, column 47: expected "time" not to run backwards: at least 5, which is the time of the invocation, found 4',
    );
  });

  it('is refused as soon as an operation exceeds the maximum length', () => {
    const reader = new HistoryReader(register, { format: 'edn', maxEventLength: 1_000 });
    reader.write('{:process 0 :value "');
    let written = 0;
    expect(() => {
      for (; written < 1_000_000; written += 100) reader.write('x'.repeat(100));
    }).toThrow('line 1, column 1: expected at most 1000 characters in an operation, found more');
    expect(written).toBeLessThan(1_000);
  });
});

describe('reading a history in any format', () => {
  it.each([
    ['INVALID_JSON', '{"process":1', 'jsonl', 1_000],
    ['INVALID_EDN', '{:process 0 :value 1/2}', 'edn', 1_000],
    ['INVALID_EDN', '{:process 0', 'edn', 1_000],
    ['INVALID_LOG_LINE', 'INFO  jepsen.util - 0 invoke :read', 'porcupine-etcd', 1_000],
    ['EVENT_TOO_LONG', '{:process 0 :type :invoke}', 'edn', 10],
    ['EVENT_TOO_LONG', '{"process":1}', 'jsonl', 10],
  ] as const)('identifies the problem with an error code: %s, %s', (code, text, format, maxEventLength) => {
    expect(() => parseHistory(text, register, { format, maxEventLength })).toThrow(
      expect.objectContaining({ code }),
    );
  });

  it('reports bytes that are not UTF-8 with an error code', async () => {
    await expect(readHistoryStream([Uint8Array.of(0x7b, 0xff)], register)).rejects.toMatchObject({
      code: 'INVALID_UTF8',
      line: 1,
      column: 2,
    });
  });

  const JSONL = `{"process":0,"type":"invoke","f":"write","value":"}{[("}\n`;
  const samples: Readonly<Record<HistoryFormat, string>> = {
    jsonl: JSONL,
    edn: EDN,
    'porcupine-kv': LABS,
    'porcupine-etcd': LOG,
    json: `[\n${JSONL.trim()},\n{\n  "process": 1, "type": "invoke", "f": "read"\n}]`,
    'jepsen-txt': TXT,
    'jepsen-log': JEPSEN_LOG,
  };

  const DETECTED = HISTORY_FORMATS.filter((format) => !format.startsWith('porcupine'));

  it.each(DETECTED)('detects the format %s, however the text is split into chunks', (format) => {
    const model = register;
    const whole = parseHistory(samples[format], model, { format });
    expect(tell(parseHistory(samples[format], model))).toEqual(tell(whole));
    for (const size of [1, 3, 40]) {
      const reader = new HistoryReader(model);
      for (let at = 0; at < samples[format].length; at += size)
        reader.write(samples[format].slice(at, at + size));
      expect(tell(reader.end())).toEqual(tell(whole));
    }
  });

  it.each([
    ['oops', 1, 'oops'],
    ['\n\n  <html>', 3, '<html>'],
    ['\u001b[2J\u008b', 1, 'found \\u001b[2J\\u008b'],
  ])('refuses a text in no known format: %j', (text, line, found) => {
    expect(() => parseHistory(text, kv)).toThrow(expect.objectContaining({ line }));
    expect(() => parseHistory(text, kv)).toThrow(found);
  });

  it('detects the format quickly, even for a text that is crafted to slow down the detection', () => {
    expect(() => parseHistory('#'.repeat(60_000), kv)).toThrow(expect.objectContaining({ column: 60_001 }));
  });

  it('lists the supported formats in the error for an unknown format', () => {
    expect(() => parseHistory('oops', kv)).toThrow(expect.objectContaining({ code: 'UNKNOWN_FORMAT' }));
    expect(() => parseHistory('oops', kv)).toThrow(
      'line 1, column 1: expected a history in one of the formats jsonl, edn, porcupine-kv, porcupine-etcd, json, jepsen-txt, jepsen-log, found oops',
    );
  });

  it.each(HISTORY_FORMATS)('refuses an empty text in the format %s', (format) => {
    for (const text of ['', '\n', ' \n\n']) {
      expect(() => parseHistory(text, kv, { format })).toThrow(
        expect.objectContaining({ code: 'EMPTY_HISTORY' }),
      );
    }
  });
});

it('parseHistory extracts the key from an EDN value [key value], whatever the name of the function', () => {
  const codec = {
    readInput: ({ fields }: HistoryEvent) => [fields['key'], fields['value']],
    readOutput: () => null,
  };
  const text = '{:process 0, :type :invoke, :f :assign, :value ["x" "a"]}';
  expect(parseHistory(text, codec).operations[0]?.input).toEqual(['x', 'a']);
  expect(parseHistory(text, { ...codec, isKeyless: true }).operations[0]?.input).toEqual([
    undefined,
    ['x', 'a'],
  ]);
});

describe('a file that fits two formats', () => {
  it.each([
    [
      LABS,
      'line 6, column 51: expected --format edn or --format porcupine-kv (in a program, the option "format")',
    ],
    [LOG, 'line 5, column 23: expected --format jepsen-log or --format porcupine-etcd'],
  ])('is refused at the first event whose meaning depends on the format', (text, message) => {
    expect(() => parseHistory(text, text === LABS ? kv : register)).toThrow(message);
  });

  it("is read as Jepsen's if the user says so", () => {
    expect(parseHistory(LABS, kv, { format: 'edn' }).operations.at(-1)?.output).toBe('');
    expect(parseHistory(LOG, register, { format: 'jepsen-log' }).failed).toHaveLength(2);
  });

  it('is read without a question if both formats give it the same meaning', () => {
    const labs = LABS.replace('""', '"x"');
    expect(tell(parseHistory(labs, kv))).toEqual(tell(parseHistory(labs, kv, { format: 'porcupine-kv' })));
    const log = LOG.replace(':fail\t:cas', ':ok\t:cas');
    expect(parseHistory(log, register).operations).toEqual(
      parseHistory(log, register, { format: 'porcupine-etcd' }).operations,
    );
  });

  it('is not taken for a log because one of its values quotes a log', () => {
    const text = '{"process":0,"type":"invoke","f":"write","value":"jepsen.util - 1 :invoke :read nil"}\n';
    expect(parseHistory(text, register).format).toBe('jsonl');
  });
});

describe("Jepsen's text files", () => {
  it('may log their operations as jepsen.print', () => {
    const log = JEPSEN_LOG.replaceAll('jepsen.util', 'jepsen.print');
    expect(tell(parseHistory(log, register))).toEqual(tell(parseHistory(TXT, register)));
  });

  it('may be the output of the console, which has no separator after the logger', () => {
    const log = JEPSEN_LOG.replaceAll('jepsen.util:', 'jepsen.util');
    expect(log).not.toBe(JEPSEN_LOG);
    expect(tell(parseHistory(log, register))).toEqual(tell(parseHistory(TXT, register)));
  });

  it('may have errors of several lines', () => {
    const text = TXT.replace('(n1)', '(n1)\n  Detail: 7 rows\n\n\tat Client.invoke(Client.java:3)\n40001');
    expect(tell(parseHistory(text, register))).toEqual(tell(parseHistory(TXT, register)));
  });

  it.each([
    ['a line of text after an operation without an error', '0\t:invoke\t:read\tnil\nDetail'],
    ['a malformed operation after an error', `${TXT}3\t:invoke`],
    ['an operation of an unknown process after an error', `${TXT}:main\t:invoke\t:read\tnil`],
    ['an operation without colons after an error', `${TXT}3\tinvoke\tread\tnil`],
    ['an operation in EDN after an error', `${TXT}{:process 3, :type :invoke, :f :read}`],
    ['an operation in JSON after an error', `${TXT}{"process":3,"type":"invoke","f":"read"}`],
    ['a line of a log after an error', `${TXT}INFO jepsen.util: 3\t:invoke\t:read\tnil`],
  ])('are refused if they have %s', (_name, text) => {
    expect(() => parseHistory(text, register)).toThrow(expect.objectContaining({ code: 'INVALID_LOG_LINE' }));
  });
});

describe.each([
  [
    'EDN',
    (process: number, type: string, f: string, value: unknown, time: bigint) =>
      `{:process ${process} :type :${type} :f :${f} :value ${value === null ? 'nil' : JSON.stringify(value)} :time ${time}}`,
  ],
  [
    'JSON',
    (process: number, type: string, f: string, value: unknown, time: bigint) =>
      `{"process":${process},"type":"${type}","f":"${f}","value":${JSON.stringify(value)},"time":${time}}`,
  ],
])('a history in %s', (_name, line) => {
  const UNIX = 1_800_000_000_000_000_000n;

  it('keeps the order of Unix times that are a nanosecond apart', () => {
    const text = [
      line(1, 'invoke', 'read', null, UNIX + 2n),
      line(1, 'ok', 'read', null, UNIX + 3n),
      line(0, 'invoke', 'write', 1, UNIX),
      line(0, 'ok', 'write', 1, UNIX + 1n),
    ].join('\n');
    expect(checkHistory(parseHistory(text, register, { order: 'time' }), register).verdict).toBe('invalid');
    expect(() => parseHistory(text, register)).toThrow(`at least ${UNIX + 3n}`);
  });

  it('may have transactions with Unix times', () => {
    const text = ['invoke', 'ok'].map((type, i) =>
      line(0, type, 'txn', [['w', 1, 1]], UNIX + BigInt(i) * 1_000_000n),
    );
    expect(parseTransactions(text.join('\n'), { model: 'rw-register' }).time?.(1)).toBe(1);
  });

  it.each([
    ['counter', 'add'],
    ['set', 'add'],
    ['list-append', 'append'],
  ])('may read nil from a %s only before the first %s', (name, f) => {
    const model = builtInModels.get(name)!;
    const read = [line(0, 'invoke', 'read', null, 0n), line(0, 'ok', 'read', null, 0n)];
    const write = [line(0, 'invoke', f, 1, 0n), line(0, 'ok', f, 1, 0n)];
    const verdict = (lines: string[]) => checkHistory(parseHistory(lines.join('\n'), model), model).verdict;
    expect([verdict([...read, ...write]), verdict([...write, ...read])]).toEqual(['valid', 'invalid']);
  });
});

it.each(['"owner":9007199254740993', '"value":{"id":[9007199254740993]}'])(
  'JSON is refused if a number that matters would be rounded: %s',
  (field) => {
    const text = `{"process":0,"type":"invoke","f":"acquire",${field}}`;
    expect(() => parseHistory(text, mutex)).toThrow('write larger ones as strings');
  },
);
