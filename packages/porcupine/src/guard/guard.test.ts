import { inspect } from 'node:util';
import { moduleOf } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { check, checkAsync } from '../check.ts';
import { event, run } from '../cli/run.test.support.ts';
import { defineNondeterministicModel } from '../define-model.ts';
import { ArgumentError, ModelError } from '../errors.ts';
import { ILLEGAL } from '../model.ts';
import type { Model } from '../model.ts';
import { builtInModels } from '../models/built-in.ts';
import { kv } from '../models/register/kv.ts';
import type { Operation } from '../operation.ts';
import { checkParallel } from '../parallel/check-parallel.ts';
import { createChecker } from '../stream/checker.ts';

const MUTATION = /the step function of model \S+ changed the state that it was given/;

type Input = 'set' | 'get';
type Flag<S = unknown> = Model<S, Input, boolean>;

function operation(id: number, input: Input, output: boolean, call: number, end: number) {
  return { id, process: id, input, output, call, return: end } satisfies Operation<Input, boolean>;
}

/** This history is linearizable, but the search finds the order only after backtracking from its first step. */
const CORRECT = [operation(1, 'set', true, 1, 4), operation(2, 'get', false, 2, 3)];
const STALE = [operation(1, 'set', true, 1, 2), operation(2, 'get', false, 3, 4)];

/** A model of a flag, whose `step` sets the flag by mutating the state that it is given. */
function mutating<S>(init: () => S, isSet: (state: S) => boolean, set: (state: S) => unknown): Flag {
  const model: Flag<S> = {
    name: 'flag',
    init,
    step(state, input, output) {
      if (input === 'get') return output === undefined || output === isSet(state) ? state : ILLEGAL;
      set(state);
      return state;
    },
    equal: (a, b) => isSet(a) === isSet(b),
  };
  return model;
}

class Private {
  #isSet = false;
  get = (): boolean => this.#isSet;
  set(): void {
    this.#isSet = true;
  }
}

class Public {
  isSet = false;
}

/** Wraps a model's `init`, either leaving it unchanged or making every call return the same object. */
type Share = <S>(init: () => S) => () => S;
const fresh: Share = (init) => init;
const shared: Share = (init) => {
  const state = init();
  return () => state;
};

// prettier-ignore
const SHAPES: Record<string, (share: Share) => Flag> = {
  'an array': (share) => mutating(share((): number[] => []), (s) => s[0] === 1, (s) => (s[0] = 1)),
  'an object': (share) => mutating(share(() => ({ on: false })), (s) => s.on, (s) => (s.on = true)),
  'a nested value': (share) => mutating(share(() => ({ a: [{ on: false }] })), (s) => s.a[0]!.on, (s) => (s.a[0]!.on = true)),
  'a Map': (share) => mutating(share(() => new Map()), (s) => s.has(1), (s) => s.set(1, 1)),
  'a Set': (share) => mutating(share(() => new Set()), (s) => s.has(1), (s) => s.add(1)),
  'a typed array': (share) => mutating(share(() => new Uint8Array(1)), (s) => s[0] === 1, (s) => (s[0] = 1)),
  'an instance of a class': (share) => mutating(share(() => new Public()), (s) => s.isSet, (s) => (s.isSet = true)),
};

function withoutEqual({ equal: _, ...model }: Flag): Flag {
  return model;
}

function expectRefusal(model: Flag): void {
  // The second check matters if `init` returns an object that the first has changed.
  for (const operations of [CORRECT, STALE]) {
    expect(() => check(operations, model)).toThrow(ModelError);
    expect(() => check(operations, model)).toThrow(MUTATION);
  }
}

/** Operations that follow one another, from their inputs and outputs. */
function sequence<I>(...steps: readonly (readonly [input: I, output: unknown])[]): Operation<I, unknown>[] {
  return steps.map(([input, output], id) => ({
    id,
    process: 0,
    input,
    output,
    call: 2 * id,
    return: 2 * id + 1,
  }));
}

function checkOnline<S, I>(history: readonly Operation<I, unknown>[], model: Model<S, I, unknown>): string {
  const checker = createChecker({
    ...model,
    readInput: ({ fields }) => fields['value'] as I,
    readOutput: (_, { fields }) => fields['value'],
  });
  for (const { input, output } of history) {
    checker.add({ process: 0, type: 'invoke', f: 'f', value: input });
    checker.add({ process: 0, type: 'ok', f: 'f', value: output });
  }
  return checker.finish().verdict;
}

interface State {
  readonly on: boolean;
}

/** A correct flag, whose step also calls `touch` with the state that it is given. */
function pure<S extends State>(make: (on: boolean) => S, touch?: (state: S) => unknown): Flag<S> {
  return {
    name: 'flag',
    init: () => make(false),
    step(state, input, output) {
      touch?.(state);
      if (input === 'set') return make(true);
      return output === undefined || output === state.on ? state : ILLEGAL;
    },
    equal: (a, b) => a.on === b.on,
  };
}

describe('a step that mutates its state', () => {
  for (const [name, make] of Object.entries(SHAPES)) {
    it(`is detected if the state is ${name}`, () => expectRefusal(make(fresh)));
    it(`is detected if the state is ${name} and the model has no equal`, () =>
      expectRefusal(withoutEqual(make(fresh))));
    it(`is detected if the state is ${name} and init always returns the same instance`, () =>
      expectRefusal(make(shared)));
  }

  it('is detected if the mutation is in a private field', () => {
    // prettier-ignore
    expectRefusal(mutating(() => new Private(), (s) => s.get(), (s) => s.set()));
  });

  it('is detected even if the mutation happens only in an illegal step deep in the search', () => {
    const model: Model<number[], number, null> = {
      name: 'list',
      init: () => [],
      step(state, input) {
        if (input > 0) return [...state, input];
        if (state.join('') === '4321') state.pop();
        return ILLEGAL;
      },
      equal: (a, b) => a.join() === b.join(),
    };
    const operations = [1, 2, 3, 4, 0].map((input, id) => {
      const call = input === 0 ? 20 : id;
      return { id, process: id, input, output: null, call, return: call + 10 };
    });
    expect(() => check(operations, model)).toThrow(MUTATION);
  });

  it('is detected in a nondeterministic model', () => {
    const flag = SHAPES['a Set']!(fresh);
    const model = defineNondeterministicModel<unknown, Input, boolean>({
      name: 'flag',
      init: () => [flag.init()],
      step: (state, input, output) => [flag.step(state, input, output)].filter((after) => after !== ILLEGAL),
      equal: (a, b) => flag.equal!(a, b),
    });
    expectRefusal(model);
  });

  it('is detected even if the history is valid', () => {
    expect(() => check(CORRECT.slice(0, 1), SHAPES['a Set']!(fresh), { explain: false })).toThrow(MUTATION);
  });

  it('is detected late in a long history of large states, even if the next step undoes it', () => {
    const large = (): Model<number[], string, unknown> => ({
      name: 'large',
      init: () => Array.from({ length: 20_000 }, () => 0),
      step(state, input, output) {
        if (input === 'get') return output === state[0] ? state : ILLEGAL;
        state[0]! += input === 'up' ? 1 : -1;
        return state;
      },
    });
    const reads = Array.from({ length: 50 }, () => ['get', 0] as const);
    const history = sequence<string>(...reads, ['up', null], ['down', null], ['get', 0]);
    expect(() => check(history, large())).toThrow(MUTATION);
    expect(() => checkOnline(history, large())).toThrow(MUTATION);
  });

  it('is detected below a frozen object', () => {
    // prettier-ignore
    expectRefusal(mutating(() => Object.freeze({ a: Object.freeze([new Set()]) }), (s) => s.a[0]!.has(1), (s) => s.a[0]!.add(1)));
  });

  it('is detected in a Map that equal cannot see into', () => {
    expectRefusal({ ...SHAPES['a Map']!(fresh), equal: (a, b) => JSON.stringify(a) === JSON.stringify(b) });
  });

  it('cannot go unnoticed in a state that is all private fields and has no equal', () => {
    class Hidden {
      #isSet = false;
      access(isSet = this.#isSet): boolean {
        return (this.#isSet = isSet);
      }
    }
    // prettier-ignore
    const model = mutating(() => new Hidden(), (s) => s.access(), (s) => s.access(true));
    expect(() => check(CORRECT, withoutEqual(model))).toThrow('Add an equal');
    expectRefusal(model);
  });

  it.each(['1', '2'])('is reported by the command with --workers %s', async (workers) => {
    const model = String(moduleOf(new URL('./mutating-model.test.support.ts', import.meta.url)));
    const history = [
      event(1, 'invoke', 'add'),
      event(2, 'invoke', 'size'),
      event(2, 'ok', 'size', 0),
      event(1, 'ok', 'add'),
    ];
    const { code, out, err } = await run(
      ['check', 'h.jsonl', '--model', model, '--workers', workers],
      history.join('\n'),
    );
    expect(err).toMatch(MUTATION);
    expect({ code, out }).toEqual({ code: 255, out: '' });
  });

  it('is detected by the streaming checker', () => {
    const checker = createChecker({
      ...SHAPES['a Set']!(fresh),
      readInput: ({ f }) => f as Input,
      readOutput: (_, { fields }) => fields['value'] as boolean,
    });
    checker.add({ process: 1, type: 'invoke', f: 'set' });
    checker.add({ process: 2, type: 'invoke', f: 'get' });
    checker.add({ process: 2, type: 'ok', f: 'get', value: false });
    expect(() => checker.add({ process: 1, type: 'ok', f: 'set', value: true })).toThrow(MUTATION);
    expect(() => checker.finish()).toThrow(MUTATION);
  });
});

describe('a correct model', () => {
  const caching = pure(
    (on) => ({ on, looks: 0, cache: new Map() }),
    (state) => state.cache.set('looks', ++state.looks),
  );
  const table = new Map<boolean, State & { table: object }>();
  const intern = (on: boolean): State => table.get(on) ?? table.set(on, { on, table }).get(on)!;
  const revoked = Proxy.revocable({}, {});
  revoked.revoke();
  const models = {
    'a cache': caching,
    'a cache in a shared initial state': { ...caching, init: shared(() => caching.init()) },
    'a cache beside an object that equal compares by identity': {
      ...pure(
        (on) => ({ on, owner: Public.prototype, looks: 0 }),
        (state) => state.looks++,
      ),
      equal: (a: State & { owner: object }, b: State & { owner: object }) =>
        a.on === b.on && a.owner === b.owner,
    },
    'interned states that refer to their table': { ...pure(intern), equal: Object.is },
    'frozen states': pure((on) => Object.freeze({ on, list: Object.freeze([1]) })),
    'functions and weak maps': pure((on) => ({ on, get: () => on, weak: new WeakMap() })),
    'states that cannot be copied': pure((on) => ({ on, deep: [revoked.proxy] })),
    'no equal': withoutEqual(pure((on) => ({ on, number: Number.NaN })) as Flag),
  } as Record<string, Flag>;

  for (const [name, model] of Object.entries(models))
    it(`gives both verdicts: ${name}`, () => {
      expect(check(CORRECT, model).verdict).toBe('valid');
      const [partition] = check(STALE, model).partitions;
      expect(partition).toMatchObject({ verdict: 'invalid', explanation: { operations: [1, 2] } });
    });

  type Any = Model<unknown, unknown, unknown>;
  const equal = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);
  /** A model that returns its state for the input `get`, and otherwise applies `write`. */
  const holding = (initial: unknown, write: (state: never, input: never) => unknown): Any => ({
    name: 'holder',
    init: () => initial,
    step: (state, input, output) => {
      if (input !== 'get') return write(state as never, input as never);
      return output === undefined || equal(output, state) ? state : ILLEGAL;
    },
    equal,
  });

  // prettier-ignore
  it.each<[string, Any, unknown[], unknown]>([
    ['a flag and an owner', holding([false, null], (_, owner) => [true, owner]), ['a', 'b'], [true, 'b']],
    ['a flag and a list', holding([false, []], ([, list]: [boolean, number[]], n) => [true, [...list, n]]), [1, 2], [true, [1, 2]]],
    ['null or a pair', holding(null, (_, owner) => [true, owner]), ['a', 'b'], [true, 'b']],
    ['false or an owner', holding(false, (_, owner) => (owner === 'nobody' ? false : owner)), ['a', 'nobody'], false],
    ['a list of booleans', holding([], (list: boolean[], flag) => [...list, flag]), [true, false], [true, false]],
    ['a value that was written', holding(0, (_, { value }) => value), [{ value: [false, 0] }, { value: false }], false],
    ['an object with ok and state', holding({ ok: true, state: 0 }, (_, state) => ({ ok: false, state })), [1], { ok: false, state: 1 }],
    ['a pair that begins without a value', holding([false, undefined], (_, value) => [true, value]), [[1]], [true, [1]]],
    ['a list of a boolean and a list', holding([], (list: unknown[], value) => [...list, value]), [true, [1]], [true, [1]]],
    ['a linked list of booleans', holding(null, (rest, flag) => [flag, rest]), [true, false], [false, [true, null]]],
    ['a word and then false', holding('unset', () => false), ['off'], false],
    ['a copy of a document', holding(null, (_, value: object) => ({ ...value })), [{ ok: true, state: 1 }], { ok: true, state: 1 }],
  ])('may have as its state %s', (_name, model, inputs, last) => {
    const writes = inputs.map((input) => [input, null] as const);
    expect(check(sequence(...writes, ['get', last]), model).verdict).toBe('valid');
    expect(check(sequence(...writes, ['get', 'never']), model).verdict).toBe('invalid');
    expect(check(sequence(...writes), model).verdict).toBe('valid');
  });

  it.each([null, undefined])('may learn false from a read in the state %s', (initial) => {
    const model: Any = {
      name: 'learner',
      init: () => initial,
      step(state, input, output) {
        if (input === 'size') return output === (state === initial ? 0 : 1) ? state : ILLEGAL;
        return state === initial || state === output ? output : ILLEGAL;
      },
    };
    expect(check(sequence(['get', false]), model).verdict).toBe('valid');
    expect(check(sequence<string>(['size', 0], ['get', false], ['get', true]), model).verdict).toBe(
      'invalid',
    );
  });

  it('may be nondeterministic and write a boolean that may get lost', () => {
    const model = defineNondeterministicModel<unknown, unknown, unknown>({
      name: 'lossy',
      init: () => [null],
      step: (state, input, output) => (input !== 'get' ? [input, state] : output === state ? [state] : []),
    });
    expect(check(sequence<unknown>([true, null], ['get', true]), model).verdict).toBe('valid');
    expect(check(sequence<unknown>([false, null], ['get', true]), model).verdict).toBe('invalid');
  });

  it.each([0, null])('that accepts every output from %s gets through by following the advice', (initial) => {
    const model: Any = {
      name: 'last',
      init: () => initial,
      step: (state, _, output) => (output === undefined ? state : output === 'on'),
    };
    const history = sequence(['look', 'off']);
    expect(() => check(history, model)).toThrow(
      'also return ILLEGAL for outputs that the operation can never have',
    );
    const step: Any['step'] = (state, input, output) =>
      typeof output === 'object' ? ILLEGAL : model.step(state, input, output);
    expect(check(history, { ...model, step }).verdict).toBe('valid');
  });
});

describe('a step that returns no state', () => {
  type Step = (state: unknown, input: number | 'get', output: unknown) => unknown;
  const register = (step: Step): Model<unknown, number | 'get', unknown> => ({
    name: 'mine',
    init: () => null,
    step,
  });
  const history = sequence<number | 'get'>([1, null], [2, null], ['get', 1]);
  const orElse =
    (illegal: unknown): Step =>
    (state, input, output) =>
      input !== 'get' ? input : output === state ? state : illegal;
  const pair: Step = (state, input, output) => (input === 'get' ? [output === state, state] : [true, input]);

  it.each<[string, Step]>([
    ['returned a promise', (...step) => Promise.resolve(orElse(ILLEGAL)(...step))],
    ['returned a promise', () => Promise.reject(new Error('late'))],
    ['returned nothing', orElse(undefined)],
    ['returned Symbol(illegal)', orElse(Symbol('illegal'))],
    [
      'returned a generator',
      function* (state) {
        yield state;
      },
    ],
  ])('is refused: it %s', async (deed, step) => {
    const message = `the step function of model mine ${deed}`;
    expect(() => check(history, register(step))).toThrow(message);
    await expect(checkAsync(history, { ...register(step), equal: Object.is })).rejects.toThrow(message);
    const checker = createChecker({
      ...register(step),
      readInput: ({ f, fields }) => (f === 'get' ? f : (fields['value'] as number)),
      readOutput: (_, { fields }) => fields['value'],
    });
    expect(() => {
      for (const { input, output } of history) {
        const f = input === 'get' ? 'get' : 'put';
        checker.add({ process: 0, type: 'invoke', f, value: input });
        checker.add({ process: 0, type: 'ok', f, value: output });
      }
    }).toThrow(message);
    expect(() => checker.finish()).toThrow(message);
  });

  // prettier-ignore
  it.each<[string, Step]>([
    ...[null, false, -1, 'ILLEGAL', new Error('illegal'), { ok: false }, [false]].map((illegal): [string, Step] => [inspect(illegal).split('\n')[0]!, orElse(illegal)]),
    ['[ok, state]', pair],
    ['[ok, state] and finds every output wrong', (state, input, output) => [input !== 'get' || output === `is ${typeof state}`, state]],
    ['null, and compares a part of the state', (state, input, output) => (input !== 'get' ? { input } : output === (state as { input: number } | null)?.input ? state : null)],
    ['[state, ok]', (state, input, output) => (input === 'get' ? [state, output === state] : [input, true])],
    ['{ valid, next }', (state, input, output) => ({ valid: input !== 'get' || output === state, next: state })],
  ])('gives no verdict if it refuses with %s', (_name, step) => {
    const correct = sequence<number | 'get'>([1, null], ['get', 1]);
    for (const operations of [history, correct]) {
      expect(() => check(operations, register(step))).toThrow(/step function of model mine .*ILLEGAL/);
      expect(() => checkOnline(operations, register(step))).toThrow(ModelError);
    }
  });

  it.each([null, false])(
    'is refused for returning %s, even if another operation returns ILLEGAL',
    (illegal) => {
      const step: Step = (state, input, output) =>
        input !== 'get' && output !== null ? ILLEGAL : orElse(illegal)(state, input, output);
      expect(() => check(history, register(step))).toThrow(`returned ${illegal} instead of ILLEGAL`);
    },
  );

  it('is not the only function that must be synchronous', () => {
    const model = register(orElse(ILLEGAL));
    const equal = (() => Promise.resolve(false)) as unknown as () => boolean;
    expect(() => check(history, { ...model, equal })).toThrow(
      'equal function of model mine returned a promise',
    );
    expect(() => check(sequence<'get'>(['get', Promise.resolve(null)]), model)).toThrow('is a promise');
  });

  it.each([[[]], [[0, 0]], [[false, 0]], [new Map()], [0]])(
    'is refused as [ok, state] if the state is %j',
    (initial) => {
      const wrapping: Step = (state, input, output) => [
        input !== 'get' || output === state,
        structuredClone(state),
      ];
      const model = { ...register(wrapping), init: () => initial, equal: Object.is };
      expect(() => check(history, model)).toThrow('returned [ok, state]');
    },
  );

  it.each<[string, Step]>([
    ['returned a promise', (state) => Promise.resolve([state])],
    ['returned nothing', () => undefined],
    ['returned nothing', () => [undefined]],
    ['returned no array', () => ILLEGAL],
    ['returned ILLEGAL', () => [ILLEGAL]],
    ['returned [ok, state]', pair],
    ['never returned ILLEGAL', (...step) => [pair(...step)]],
    ['never returned ILLEGAL', (...step) => [orElse(null)(...step)]],
  ])('is refused in a nondeterministic model: it %s', (deed, step) => {
    const model = defineNondeterministicModel({
      name: 'mine',
      init: () => [null],
      step: step as () => unknown[],
    });
    expect(() => check(history, model)).toThrow(`the step function of model mine ${deed}`);
  });
});

describe('a step that mixes ILLEGAL with [true, state]', () => {
  it.each([0, null])('gives no verdict from the state %s', (initial) => {
    const model: Model<unknown, number | 'get', unknown> = {
      name: 'mine',
      init: () => initial,
      step(state, input, output) {
        if (input !== 'get') return [true, input];
        return output === state ? [true, state] : ILLEGAL;
      },
    };
    const history = sequence<number | 'get'>([1, null], ['get', 1]);
    expect(() => check(history, model)).toThrow('returned [ok, state]');
    expect(() => checkOnline(history, model)).toThrow('returned [ok, state]');
  });
});

describe('a lock, whose step ignores the output', () => {
  type Lock = Model<unknown, string, unknown>;
  const lock = (refusal: unknown): Lock => ({
    name: 'lock',
    init: () => 'free',
    step: (state, input) => (state === input ? refusal : input),
  });
  const twice = sequence(['held', null], ['held', null]);

  it.each([null, false, new Error('held')])('is not valid if it refuses with %s', (refusal) => {
    const early = sequence(['free', null], ['held', null], ['held', null]);
    for (const history of [twice, early]) {
      expect(() => check(history, lock(refusal))).toThrow('never returned ILLEGAL');
      expect(() => checkOnline(history, lock(refusal))).toThrow('never returned ILLEGAL');
    }
  });

  it('gives no verdict if it returns [ok, state] and its state is a boolean', () => {
    const model: Lock = { name: 'lock', init: () => false, step: (isHeld) => [!isHeld, true] };
    expect(() => check(twice, model)).toThrow('returned [ok, state]');
  });

  it('gives both verdicts if it refuses with ILLEGAL', () => {
    expect(check(sequence(['held', null], ['free', null]), lock(ILLEGAL)).verdict).toBe('valid');
    expect(check(twice, lock(ILLEGAL)).verdict).toBe('invalid');
  });
});

describe('a step that changes an operation', () => {
  const model: Model<number, number[], unknown> = {
    name: 'consumer',
    init: () => 0,
    step(state, input, output) {
      if (input.length > 0) return input.pop()!;
      return (output as number[] | undefined)?.pop?.() === state ? state : ILLEGAL;
    },
  };

  it.each<[string, number[], unknown]>([
    ['input', [1], null],
    ['output', [], [1]],
  ])('gives no verdict if it consumes the %s', (_name, input, output) => {
    expect(() => check(sequence([input, output]), model)).toThrow('changed its input or output');
  });
});

it('an equal that compares like the argument of sort gives no verdict', () => {
  const equal = (a: State, b: State) => (Number(a.on) - Number(b.on)) as unknown as boolean;
  expect(() => check(CORRECT, { ...pure((on) => ({ on })), equal })).toThrow(
    'the equal function of model flag returned 0',
  );
});

describe('a partition function', () => {
  const partitioned = (partition: (operations: typeof STALE) => unknown) =>
    ({ ...pure((on) => ({ on })), partition }) as Flag<State>;

  it.each<[string, (operations: typeof STALE) => unknown]>([
    ['left out completed operations', () => []],
    ['left out completed operations', (operations) => [{ key: 1, operations: operations.slice(1) }]],
    ['returned no array of { key, operations }', (operations) => [operations]],
    ['returned no array of { key, operations }', (operations) => new Map([[1, operations]])],
  ])('gives no verdict if it %s', (deed, partition) => {
    expect(() => check(STALE, partitioned(partition))).toThrow(
      `the partition function of model flag ${deed}`,
    );
  });

  it('may leave out operations of unknown outcome', () => {
    const model = partitioned((operations) => [{ key: 1, operations: operations.slice(0, 2) }]);
    const unknown = { ...operation(3, 'get', true, 5, Infinity), output: undefined };
    expect(check([...CORRECT, unknown], model).verdict).toBe('valid');
  });
});

describe('a completed operation whose output is undefined', () => {
  it.each([
    ['kv', 'read'],
    ['register', 'cas'],
    ['counter', 'read'],
    ['set', 'contains'],
    ['queue', 'dequeue'],
    ['stack', 'pop'],
    ['list-append', 'read'],
  ])('is refused by the model %s if it is a %s', async (name, f) => {
    const history = sequence([{ f, key: 'k', value: 1 }, undefined]);
    expect(() => check(history, builtInModels.get(name)!)).toThrow(ArgumentError);
    await expect(checkParallel(history, name)).rejects.toThrow(
      `operation 0 (${f}) completed with the output undefined`,
    );
  });

  it.each([
    ['kv', 'read', 'null for a missing key', null],
    ['register', 'cas', 'true or false', false],
    ['counter', 'read', '0 for a missing key', 0],
    ['set', 'contains', 'true or false', false],
    ['set', 'read', 'the array of values', []],
    ['queue', 'dequeue', 'null if there was none', null],
    ['list-append', 'read', 'the array of values', []],
  ])('gets advice from the model %s that is right for a %s', (name, f, advice, output) => {
    const checkWith = (result: unknown) =>
      check(sequence([{ f, key: 'k', value: 1, expected: 2 }, result]), builtInModels.get(name)!);
    expect(() => checkWith(undefined)).toThrow(advice);
    expect(checkWith(output).verdict).toBe('valid');
  });

  it.each([
    ['release', 'valid'],
    ['acquire', 'invalid'],
  ])('has succeeded if it is an acquire, followed by a %s', async (second, verdict) => {
    const history = sequence(
      ...['acquire', second].map((f) => [{ f, key: null, owner: 1 }, undefined] as const),
    );
    expect(check(history, builtInModels.get('mutex')!).verdict).toBe(verdict);
    expect((await checkParallel(history, 'mutex')).verdict).toBe(verdict);
  });

  it('is accepted if it is a write', () => {
    const history = sequence([{ f: 'write', key: 'k', value: 1 }, undefined]);
    expect(check(history, builtInModels.get('kv')!).verdict).toBe('valid');
  });

  it('is refused by another model only if its step looks at the output', () => {
    const model = pure((on) => ({ on })) as Model<State, Input, unknown>;
    expect(check(sequence<Input>(['set', undefined], ['get', true]), model).verdict).toBe('valid');
    expect(() => check(sequence<Input>(['set', undefined], ['get', undefined]), model)).toThrow(
      'needs the output, but got undefined on operation 1',
    );
  });
});

it('a history in which no operation succeeded is unknown to every entry', async () => {
  const input = { f: 'write', key: 'k', value: 1 } as const;
  const history = [{ id: 0, process: 0, input, output: undefined, call: 0, return: Infinity }];
  const checker = createChecker(kv);
  checker.add({ process: 0, type: 'invoke', ...input });
  for (const result of [
    check(history, kv),
    check([], kv),
    await checkParallel(history, 'kv'),
    checker.finish(),
  ])
    expect(result).toMatchObject({ verdict: 'unknown', reason: 'no-success' });
});
