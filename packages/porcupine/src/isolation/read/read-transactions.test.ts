import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';

import type { TransactionHistory } from '../transaction-history.ts';
import type { Transaction } from '../transaction.ts';
import { parseTransactions, readTransactions, readTransactionStream } from './read-transactions.ts';
import { TransactionRecorder } from './transaction-recorder.ts';

const LISTS = { model: 'list-append' } as const;
const REGISTERS = { model: 'rw-register' } as const;

function rowsOf({ table }: TransactionHistory): Transaction[] {
  return Array.from({ length: table.length }, (_, row) => table.at(row));
}

/** The steps of all transactions of a text, as JSON. */
function stepsOf(text: string, options: typeof LISTS | typeof REGISTERS = LISTS): string {
  return JSON.stringify(rowsOf(parseTransactions(text, options)).flatMap(({ steps }) => steps));
}

describe('reading transactions', () => {
  it('takes the steps of a committed transaction from its completion, and those of any other from its invocation', () => {
    const history = parseTransactions(
      `{:process 0 :type :invoke :value [[:r :a [9]] [:append :a 1]]}
       {:process 1 :type :invoke :value [[:append :a 2]]}
       {:process :nemesis :type :info}
       {:process 0 :type :info :value :timeout}
       #jepsen.history.Op{:process 1 :type :fail :value nil :error [:conflict 7]}
       {:process 0 :type :invoke :value [[:r :a]]}
       {:process 1 :type :invoke :value [[:append :a 3]]}
       {:process 0 :type :ok :value [[:r :a [1]]]}`,
      LISTS,
    );
    expect(rowsOf(history).map((row) => JSON.stringify(Object.values(row)))).toEqual([
      '[0,0,"info",0,3,1,[["r",":a",null],["append",":a",1]]]',
      '[1,1,"fail",1,4,2,[["append",":a",2]],"[\\":conflict\\",7]"]',
      '[5,0,"ok",5,7,8,[["r",":a",[1]]]]',
      '[6,1,"info",6,null,7,[["append",":a",3]]]',
    ]);
    expect(history).toMatchObject({ format: 'edn', nemesis: [{ index: 2 }] });
  });

  it('pairs events in order if they name no process', () => {
    const events = ['invoke', 'ok', 'invoke', 'ok', 'ok'].map((type) => ({ type, index: 5, value: [] }));
    expect(rowsOf(readTransactions(events, LISTS))).toMatchObject([
      { process: undefined, call: 5, return: 6 },
      { call: 7, return: 8 },
      { id: 9, call: undefined, return: 9 },
    ]);
  });

  it('pairs concurrent events by their steps if they name no process', () => {
    const text = `{:type :invoke :value [[:r 1 nil]]} {:type :invoke :value [[:w 1 1]]} {:type :ok :value [[:w 1 1]]}
      {:type :invoke :value [[:r 1 nil]]} {:type :ok :value [[:r 1 1]]} {:type :ok :value [[:r 1 nil]]}`;
    expect(rowsOf(parseTransactions(text, REGISTERS)).map(({ call }) => call)).toEqual([1, 0, undefined]);
    const unclear = text.replace(':ok :value [[:w 1 1]]', ':fail');
    expect(() => parseTransactions(unclear, REGISTERS)).toThrow(
      'to identify the invocation that this event completes',
    );
  });

  it('distinguishes keys that look alike', () => {
    const text = '{:type :ok :value [[:w 1 1] [:w "1" 1] [:w :x 1] [:w x 1] [:w [1 2] 1] [:w ["1" 2] 1]]}';
    expect(parseTransactions(text, REGISTERS).table.keys).toEqual([1, '1', ':x', 'x', '[1,2]', '["1",2]']);
  });

  it('reads independent keys and single operations', () => {
    const independent = '{"type":"invoke","value":[7,[["w",1,2]]]}\n{"type":"ok","value":[7,[["w",1,2]]]}';
    expect(stepsOf(independent, REGISTERS)).toBe('[["w","[7,1]",2]]');
    const single = `{"type":"invoke","f":"append","key":"k","value":1}\n{"type":"ok","f":"append"}
      {"type":"invoke","f":"read","key":"k"}\n{"type":"ok","f":"read","value":[1]}`;
    expect(stepsOf(single)).toBe('[["append","k",1],["r","k",[1]]]');
  });

  it('reads independent keys in a history without invocations', () => {
    const single = '{:type :ok :f :write :value [1 5]} {:type :ok :f :read :value [2 nil]}';
    expect(stepsOf(single, REGISTERS)).toBe('[["w",1,5],["r",2,null]]');
    expect(stepsOf('{:type :ok :f :txn :value [7 [[:w 1 2]]]}', REGISTERS)).toBe('[["w","[7,1]",2]]');
    expect(stepsOf('{:type :ok :f :read :value [1 2]}')).toBe('[["r","value",[1,2]]]');
  });

  it("reads Jepsen's history.txt, also when it is compressed", async () => {
    const text = '3\t:invoke\t:txn\t[[:append 9 1]]\n3\t:fail\t:txn\t[[:append 9 1]]\t:timeout\n';
    expect(rowsOf(await readTransactionStream([gzipSync(text)], LISTS))).toMatchObject([
      { process: 3, outcome: 'fail', steps: [['append', 9, 1]], error: ':timeout' },
    ]);
  });

  it('reads large commit numbers without rounding them', () => {
    const text =
      '{:type :ok :value [] :ts 3} {:type :ok :value [] :ts 9007199254740993} {:type :ok :value []}';
    const commits = rowsOf(parseTransactions(text, { ...LISTS, commitOrder: 'ts' })).map(
      ({ commit }) => commit,
    );
    expect(commits).toEqual([3, 9007199254740993n, undefined]);
    expect(() => parseTransactions(text, { ...LISTS, commitOrder: 'rev' })).toThrow('no event that has it');
    expect(
      rowsOf(parseTransactions(text, { ...LISTS, commitOrder: 'rev', requireCommitOrder: false })),
    ).toHaveLength(3);
    expect(() =>
      parseTransactions('{"type":"ok","value":[],"ts":9007199254740993}', { ...LISTS, commitOrder: 'ts' }),
    ).toThrow('string of digits');
  });

  it.each([
    ['{"type":"ok","value":[["w",1,1]]}', 'belongs to the model rw-register'],
    ['{"type":"ok","value":[["r",1,1]]}', 'belongs to the model rw-register'],
    ['{:type :ok :value [[:r 1 #{1 2}]]}', 'a set, which has no order'],
    ['{"type":"ok","value":[["append",1]]}', 'a written value'],
    ['{"type":"ok","value":[["delete",1,1]]}', 'steps such as'],
    ['{"type":"ok"}', 'the steps of a transaction'],
    ['{"type":"ok","value":[["r",1,[9007199254740993]]]}', 'write larger ones as strings'],
    ['{"type":"ok","value":[["r",[1],[]],["r","[1]",[]]]}', 'both an array and the string'],
    ['{"type":"ok","value":[["append",1,1],["append",1,1]]}', 'a mistake in the test'],
    [
      '{"type":"invoke","value":[["append",1,1]]}\n{"type":"ok","value":[["append",1,2]]}',
      'writes that were invoked',
    ],
    ['{"type":"invoke","process":1}\n{"type":"invoke","process":1}', 'line 2, column 28: expected process 1'],
  ])('refuses %s', (text, message) => {
    expect(() => stepsOf(text)).toThrow(message);
  });

  it('refuses an unknown model, and events after the end', () => {
    expect(() => new TransactionRecorder({ model: 'kv' as 'rw-register' })).toThrow(
      'list-append or rw-register',
    );
    const recorder = new TransactionRecorder(LISTS);
    expect(recorder.end()).toBe(recorder.end());
    expect(() => recorder.add({ type: 'ok', value: [] })).toThrow('after the end');
  });
});
