import { describe, expect, it } from 'vitest';
import { checkHistory } from '../check.ts';
import { builtInModels } from '../models/built-in.ts';
import { casRegister } from '../models/register/cas-register.ts';
import { listAppend } from '../models/list-append/model.ts';
import { register } from '../models/register/register.ts';
import { parseHistory } from './history.ts';
import type { ReadOptions } from './history.ts';

type Fields = Readonly<Record<string, unknown>>;

const event = (process: number, type: string, f: string, value: unknown, more: Fields = {}) => ({
  process,
  type,
  f,
  value,
  ...more,
});
const lines = (...events: readonly object[]) => events.map((each) => JSON.stringify(each)).join('\n');
const verdictOf = (text: string, model = 'register', options: ReadOptions = {}) => {
  const codec = builtInModels.get(model)!;
  return checkHistory(parseHistory(text, codec, options), codec).verdict;
};

const EVENTS = [
  event(4, 'invoke', 'write', 'a{"'),
  event(4, 'ok', 'write', 'a{"'),
  event(5, 'invoke', 'read', null),
  event(5, 'ok', 'read', 'a{"'),
];

describe('JSON as recorders write it', () => {
  it.each([
    ['an array on one line', JSON.stringify(EVENTS)],
    ['an indented array', JSON.stringify(EVENTS, null, 2)],
    ['objects over several lines', EVENTS.map((each) => JSON.stringify(each, null, 1)).join('\n')],
    ['lines that end in commas', EVENTS.map((each) => `${JSON.stringify(each)},`).join('\n')],
  ])('may be %s', (_name, text) => {
    const history = parseHistory(text, register);
    expect(history.format).toBe('json');
    expect(history.operations).toEqual(parseHistory(lines(...EVENTS), register).operations);
  });

  it.each([
    [
      '[{"process":1,\n"type":1}]',
      'line 2, column 8: expected "type" to be invoke, ok, fail or info, found 1',
    ],
    ['[{"process":1,\n"type" 1}]', 'line 2, column 8: expected an event in JSON, found a syntax error'],
    ['[{"process":1},\n7]', 'line 1, column 2: expected "type" to be'],
    ['[\n7]', 'line 1, column 1: expected a history'],
    [`[\n${JSON.stringify(EVENTS[0])},\n7]`, 'line 3, column 1: expected a JSON object for each event'],
    [`[\n${JSON.stringify(EVENTS[0])}`, 'expected a closing ], found the end of the text'],
  ])('is refused at the position of the error: %j', (text, message) => {
    expect(() => parseHistory(text, register)).toThrow(message);
  });

  it('may have null or -1 for times and indices that were not recorded', () => {
    const text = lines(...EVENTS.map((each, i) => ({ ...each, time: i % 2 === 0 ? null : -1, index: null })));
    expect(parseHistory(text, register).operations).toHaveLength(2);
  });

  it('may give a pair as the result of a compare-and-set only if the pair repeats the arguments', () => {
    const text = (answer: unknown, more?: Fields) =>
      lines(
        event(0, 'invoke', 'write', 1),
        event(0, 'ok', 'write', 1),
        event(0, 'invoke', 'cas', [1, 2]),
        event(0, 'ok', 'cas', answer, more),
      );
    const { operations } = parseHistory(text([1, 2]), casRegister);
    expect(operations[1]).toMatchObject({ output: true });
    expect(() => parseHistory(text([2, 1]), casRegister)).toThrow('found [2,1]');
    expect(() => parseHistory(text([1, 2], { current: 3 }), casRegister)).toThrow('found [1,2]');
  });

  it('may have values of the form [key, value]', () => {
    const text = lines(
      event(0, 'invoke', 'write', ['x', 1]),
      event(1, 'invoke', 'cas', ['y', [1, 2]]),
      event(0, 'ok', 'write', ['x', 1]),
      event(1, 'ok', 'cas', ['y', false]),
      event(0, 'invoke', 'read', ['x', null]),
      event(0, 'ok', 'read', ['x', 1]),
    );
    const { operations } = parseHistory(text, register);
    expect(operations.map(({ input, output }) => [input.key, output])).toEqual([
      ['x', null],
      ['y', false],
      ['x', 1],
    ]);
    expect(() => parseHistory(`${text}\n${lines(event(0, 'invoke', 'write', 5))}`, register)).toThrow(
      'expected "value" to be [key, value], as in the first operation, found 5',
    );
  });

  it('may have oversized numbers in fields that do not affect the verdict', () => {
    const large = (type: string) =>
      `${lines(event(0, 'invoke', 'write', 1))}\n{"process":0,"type":"${type}","f":"write","value":9007199254740993}`;
    expect(parseHistory(large('info'), register).operations).toHaveLength(1);
    expect(() => parseHistory(large('ok'), register)).toThrow('2^53');
    const refusal = `${lines(event(0, 'invoke', 'cas', [1, 2]))}\n{"process":0,"type":"ok","f":"cas","value":false,"current":9007199254740993}`;
    expect(() => parseHistory(refusal, register)).toThrow('integers in "current"');
  });
});

describe('event times that contradict the order of the lines', () => {
  const timed = (process: number, type: string, f: string, value: unknown, time: number) =>
    event(process, type, f, value, { time });

  it('are accepted if the processes may merely have waited for their turn to write a line', () => {
    const text = lines(
      timed(0, 'invoke', 'write', 1, 100),
      timed(1, 'invoke', 'read', null, 90),
      timed(0, 'ok', 'write', 1, 120),
      timed(1, 'ok', 'read', 1, 110),
    );
    expect(verdictOf(text)).toBe('valid');
  });

  it('are refused in a concatenated file, unless the "order" option says which order to trust', () => {
    const text = lines(
      timed(0, 'invoke', 'write', 1, 100),
      timed(0, 'ok', 'write', 1, 200),
      timed(0, 'invoke', 'write', 2, 300),
      timed(0, 'ok', 'write', 2, 400),
      timed(1, 'invoke', 'read', null, 210),
      timed(1, 'ok', 'read', 1, 220),
    );
    expect(() => verdictOf(text)).toThrow(
      'line 6, column 54: expected "time" not to run backwards: at least 400, which is the time of an event at or before line 5, ' +
        'found 220 (set the option "order" to lines or time to choose which order counts)',
    );
    expect(verdictOf(text, 'register', { order: 'lines' })).toBe('invalid');
    expect(verdictOf(text, 'register', { order: 'time' })).toBe('valid');
    const { operations, time } = parseHistory(text, register, { order: 'time' });
    expect(operations.map(({ id, call }) => [id, call])).toEqual([
      [0, 100],
      [4, 210],
      [2, 300],
    ]);
    expect(time?.(2_000_000)).toBe(2);
    expect(() => verdictOf(lines(...EVENTS), 'register', { order: 'time' })).toThrow(
      'a "time" in every event',
    );
  });
});

describe('a history from Jepsen', () => {
  const edn = (text: string) =>
    text.replace(/\( (\d+) (\w+) (\w+)/g, '{:process $1 :type :$2 :f :$3').replaceAll(' )', '}');

  it('may use #_ to discard the next value, even several times in a row', () => {
    const lost = '( 0 invoke write :value 1 ) ( 0 ok write :value 1 )';
    const rest = '( 0 invoke read ) ( 0 ok read :value 1 )';
    for (const discard of ['#_#_', '#_ #_ ', '#_ #_#a.Record', '#_#a.Record #_']) {
      expect(parseHistory(edn(`${discard}${lost} ${rest}`), register).operations).toHaveLength(1);
    }
    expect(
      parseHistory(edn(`[#_[${lost}] #_ #_ x "{" ${rest}]`.replace('"{"', '12')), register).operations,
    ).toHaveLength(1);
    expect(
      parseHistory(edn(`( 0 invoke write #_#_ :value 2 :value 1 ) ${rest.slice(0, 0)}`), register).operations,
    ).toMatchObject([{ input: { value: 1 } }]);
  });

  it.each([
    '#object[java.lang.Object 0x2a1f "java.lang.Object@2a1f"]',
    '#<ConnectException java.net.ConnectException: Connection refused>',
    '[1/3 ##NaN {:a ##-Inf}]',
    "#'jepsen.core/run!",
    '#"a.*b"',
    '"\\q"',
  ])('may have unreadable values in fields that the checker ignores: %s', (odd) => {
    const text = edn(`( 0 invoke write :value 3 ) ( 0 info write :value ${odd} :error ${odd} :time 5 )
      {:process :nemesis :type :info :f :start :value ${odd}}
      ( 1 invoke read :extra ${odd} ) ( 1 ok read :value 3 )`);
    expect(verdictOf(text)).toBe('valid');
    expect(() => parseHistory(edn(`( 0 invoke write :value ${odd} )`), register)).toThrow(
      /line 1, column \d+: expected/,
    );
  });

  it('reports a refused compare-and-set as false', () => {
    const text = edn('( 0 invoke cas :value [1 2] ) ( 0 ok cas :value false )');
    expect(parseHistory(text, casRegister).operations).toMatchObject([{ output: false }]);
  });

  it('may use nil for a read of an absent key, or for a read with an unknown result', () => {
    const text = edn('( 0 invoke write :value 1 ) ( 0 ok write ) ( 0 invoke read ) ( 0 ok read :value nil )');
    expect(verdictOf(text)).toBe('invalid');
    expect(verdictOf(text, 'register', { nil: 'absent' })).toBe('invalid');
    expect(verdictOf(text, 'register', { nil: 'unknown' })).toBe('valid');
  });

  it('may contain transactions only if each of them has a single operation', () => {
    const text = edn(`( 0 invoke txn :value [[:append 7 1]] ) ( 0 ok txn :value [[:append 7 1]] )
      ( 1 invoke txn :value [[:r 8 nil]] ) ( 1 ok txn :value [[:r 8 nil]] )
      ( 1 invoke txn :value [[:r 7 nil]] ) ( 1 ok txn :value [[:r 7 [1]]] )`);
    expect(verdictOf(text, 'list-append')).toBe('valid');
    expect(verdictOf(text.replace('[1]]]', '[]]]'), 'list-append')).toBe('invalid');
    const writes = edn('( 0 invoke txn :value [[:w 1 2]] ) ( 0 ok txn :value [[:w 1 2]] )');
    expect(verdictOf(writes, 'register')).toBe('valid');
    const several = edn('( 0 invoke txn :value [[:append 7 1] [:r 7 nil]] )');
    expect(() => parseHistory(several, listAppend)).toThrow(
      /^line 1, column 42: .*transactions.*--isolation.*\[":r",7,null\]/,
    );
    expect(() => verdictOf(several, 'queue')).toThrow('--isolation');
  });
});
