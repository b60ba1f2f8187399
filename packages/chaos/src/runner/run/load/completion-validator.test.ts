import { describe, expect, it } from 'vitest';

import { Recorder, type Invocation } from '../../history/recorder.ts';
import { readShape } from '../../history/schema.ts';
import { CompletionValidator } from './completion-validator.ts';

const READ: Invocation = { f: 'read', key: 'r', value: null };
const WRITE: Invocation = { f: 'write', key: 'r', value: 3 };
const CAS: Invocation = { f: 'cas', key: 'r', value: [1, 2] };

const validator = (name: 'kv' | 'register' = 'register'): CompletionValidator =>
  new CompletionValidator({ storeModel: name });

const mistake = (message: RegExp): unknown =>
  expect.objectContaining({ code: 'bad_client', message: expect.stringMatching(message) as string });

/** The completion as the history file has it. */
function recorded(invocation: Invocation, returned: unknown): unknown {
  const lines: string[] = [];
  const recorder = new Recorder({ write: (line) => void lines.push(line), end: () => Promise.resolve() });
  recorder.invoke(7, invocation);
  recorder.complete(7, validator().validate(invocation, returned));
  const event: unknown = JSON.parse(lines[1] ?? '');
  expect(readShape(event)).toMatchObject({ ok: true });
  return event;
}

describe('what a client returns', () => {
  it.each([
    [0, 0],
    [3, 3],
    [-2.5, -2.5],
    [3n, 3],
    ['3', 3],
    ['junk', 'junk'],
    ['', ''],
    [null, null],
    [undefined, null],
  ])('is recorded correctly if a read returns %o', (value, expected) => {
    expect(recorded(READ, { type: 'ok', value })).toMatchObject({ type: 'ok', value: expected });
  });

  it.each([[true], [[3]], [{ v: 3 }], [Buffer.from('3')], [NaN]])(
    'is refused if a read returns %o',
    (value) => {
      expect(() => validator().validate(READ, { type: 'ok', value })).toThrow(
        mistake(/value of read r: expected/),
      );
    },
  );

  it('is refused if it is a number and the workload writes no numbers', () => {
    const get: Invocation = { ...READ, f: 'get' };
    expect(() => validator('kv').validate(get, { type: 'ok', value: 3 })).toThrow(
      mistake(/get r: .*found 3/),
    );
  });

  it.each([1, 'OK', { rowCount: 1 }])(
    'is rejected, rather than treated as a failed comparison, if a cas returns %o',
    (value) => {
      expect(() => validator().validate(CAS, { type: 'ok', value })).toThrow(
        mistake(/cas r \[1,2\]: expected true or/),
      );
    },
  );

  it.each([undefined, null, 3, {}, { type: 'success' }, { type: 'ok', revision: 'x' }])(
    'is refused if it is not a completion: %o',
    (returned) => {
      expect(() => validator().validate(WRITE, returned)).toThrow(mistake(/of write r 3: expected/));
    },
  );

  it("may add extra fields to the record, but cannot overwrite the operation's own fields", () => {
    const returned = { f: 'put', key: 'other', process: 1, type: 'ok', value: ['OK', { rows: 1 }], shard: 2 };
    expect(recorded(WRITE, returned)).toMatchObject({
      ...WRITE,
      process: 7,
      result: returned.value,
      shard: 2,
    });
  });

  it('is converted so that the history can be read again', () => {
    const circular: Record<string, unknown> = {};
    circular['self'] = circular;
    const returned = { type: 'info', error: new Error('reset'), node: 1, revision: '12', circular, id: 1n };
    expect(recorded(WRITE, returned)).toMatchObject({ error: 'reset', node: '1', revision: 12, id: '1n' });
  });

  it.each([READ, CAS])('may omit the value of a $f, unless it omits the value every time', (invocation) => {
    const checked = validator();
    checked.validate(invocation, { type: 'ok' });
    checked.validate(invocation, { type: 'ok', value: undefined });
    expect(() => checked.expectValues()).toThrow(mistake(/never returned a value/));
    checked.validate(invocation, { type: 'ok', value: invocation === CAS ? true : 1 });
    checked.validate(invocation, { type: 'ok' });
    expect(() => checked.expectValues()).not.toThrow();
  });
});
