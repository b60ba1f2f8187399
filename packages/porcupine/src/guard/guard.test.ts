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

  describe('in a state that is too large to watch at every step', () => {
    interface Large {
      readonly ballast: readonly number[];
      count: number;
    }
    /** `take` is impossible, but has counted by the time that it says so. `bump` counts in place. */
    const large = (): Model<Large, string, unknown> => ({
      name: 'large',
      init: () => ({ ballast: Array.from({ length: 150_000 }, () => 0), count: 0 }),
      step(state, input, output) {
        if (input === 'get') return output === state.count ? state : ILLEGAL;
        if (input === 'add') return { ...state, count: state.count + 1 };
        if (input === 'take' && state.count > 5) return state;
        state.count++;
        return input === 'bump' ? state : ILLEGAL;
      },
      equal: (a, b) => a.count === b.count,
    });
    const adds = sequence(...Array.from({ length: 5 }, () => ['add', null] as const));
    const later = (id: number, input: string, output: unknown, call: number, end: number) =>
      ({ id, process: id, input, output, call, return: end }) satisfies Operation<string, unknown>;

    it('never makes a broken history valid', () => {
      const history = [
        ...adds,
        later(5, 'take', null, 20, 23),
        later(6, 'add', null, 21, 22),
        later(7, 'get', 7, 30, 31),
      ];
      expect(() => check(history, large())).toThrow('gave another answer when it was repeated');
    });

    it('never makes a correct history invalid', () => {
      const history = [...adds, later(5, 'bump', null, 20, 23), later(6, 'get', 5, 21, 22)];
      expect(() => check(history, large(), { now: () => 0 })).toThrow(MUTATION);
    });

    it('is searched for only until the time limit if explanations are turned off', () => {
      let time = 0;
      const model = large();
      const timed: typeof model = { ...model, step: (...step) => (time++, model.step(...step)) };
      const history = sequence(...Array.from({ length: 100 }, () => ['add', null] as const), ['get', 0]);
      const result = check<Large, string, unknown>(history, timed, {
        explain: false,
        timeLimit: 120,
        now: () => time,
      });
      expect(result.verdict).toBe('invalid');
      // After the time limit, building the report replays each step of the longest order once more.
      expect(result.stats.elapsed).toBeLessThan(140 + history.length);
    });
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
  ])('may have as its state %s', (_name, model, inputs, last) => {
    const writes = inputs.map((input) => [input, null] as const);
    expect(check(sequence(...writes, ['get', last]), model).verdict).toBe('valid');
    expect(check(sequence(...writes, ['get', 'never']), model).verdict).toBe('invalid');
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
    ['returned false', orElse(false)],
    ['returned Symbol(illegal)', orElse(Symbol('illegal'))],
    ['returned [ok, state]', pair],
    [
      'returned { ok, state }',
      (state, input, output) => ({ ok: input !== 'get' || output === state, state }),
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

  it.each([[[]], [[0, 0]], [[false, 0]], [new Map()], [0]])(
    'is refused as [ok, state] if the state is %j',
    (initial) => {
      const step: Step = (state) => [true, structuredClone(state)];
      const wrapping: Step = (state, input) => (input === 'get' ? [false, state] : step(state, input, null));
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
    ['returned [ok, state]', (...step) => [pair(...step)]],
  ])('is refused in a nondeterministic model: it %s', (deed, step) => {
    const model = defineNondeterministicModel({
      name: 'mine',
      init: () => [null],
      step: step as () => unknown[],
    });
    expect(() => check(history, model)).toThrow(`the step function of model mine ${deed}`);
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
    ['mutex', 'acquire'],
    ['list-append', 'read'],
  ])('is refused by the model %s if it is a %s', async (name, f) => {
    const history = sequence([{ f, key: 'k', value: 1 }, undefined]);
    expect(() => check(history, builtInModels.get(name)!)).toThrow(ArgumentError);
    await expect(checkParallel(history, name)).rejects.toThrow(
      `operation 0 (${f}) completed with the output undefined`,
    );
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
