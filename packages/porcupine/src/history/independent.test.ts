import { describe, expect, it } from 'vitest';

import { checkHistory } from '../check.ts';
import { casRegister } from '../models/register/cas-register.ts';
import { parseHistory } from './history.ts';

type Event = readonly [f: string, value: unknown];

const WRITERS = {
  json: (type: string, [f, value]: Event) => JSON.stringify({ process: 0, type, f, value }),
  edn: (type: string, [f, value]: Event) =>
    `{:process 0 :type :${type} :f :${f} :value ${JSON.stringify(value).replace('null', 'nil')}}`,
};

describe.each(Object.entries(WRITERS))('a cas of [key, expected, new] in %s', (_format, write) => {
  const verdictOf = (...events: Event[]): string => {
    const text = events.flatMap((event) => [write('invoke', event), write('ok', event)]).join('\n');
    return checkHistory(parseHistory(text, casRegister), casRegister).verdict;
  };

  it('acts on its key', () => {
    expect(verdictOf(['write', [7, 1]], ['cas', [7, 1, 2]], ['read', [7, 2]])).toBe('valid');
    expect(verdictOf(['write', [7, 1]], ['cas', [8, 1, 2]])).toBe('invalid');
  });

  it('may be the first operation', () => {
    expect(verdictOf(['cas', [7, null, 2]], ['read', [7, 2]])).toBe('valid');
  });

  it('is refused among operations without keys', () => {
    expect(() => verdictOf(['write', 1], ['cas', [7, 1, 2]])).toThrow('if all operations have keys');
    expect(() => verdictOf(['cas', [7, null, 2]], ['write', 1])).toThrow('as in the first operation');
  });
});
