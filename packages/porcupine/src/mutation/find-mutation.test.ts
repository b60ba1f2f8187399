import { moduleOf } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';
import { check } from '../check.ts';
import { event, run } from '../cli/run.test.support.ts';
import { defineNondeterministicModel } from '../define-model.ts';
import { ILLEGAL } from '../model.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { renderPicture } from '../picture/render.ts';
import { toText } from '../report.ts';
import { createChecker } from '../stream/checker.ts';

const WARNING = /the step function of model \S+ changed the state that it was given/;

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

function expectWarning(model: Flag, operations: readonly Operation<Input, boolean>[] = CORRECT): void {
  const result = check(operations, model);
  expect(result.verdict).toBe('invalid');
  expect(result.partitions[0]!.warning).toMatch(WARNING);
  expect(result.partitions[0]!.explanation!.sentence).toMatch(WARNING);
  expect(toText(result, model)).toMatch(WARNING);
  expect(renderPicture(operations, result, { model })).toMatch(WARNING);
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
    it(`is detected if the state is ${name}`, () => expectWarning(make(fresh)));
    it(`is detected if the state is ${name} and the model has no equal`, () =>
      expectWarning(withoutEqual(make(fresh))));
    it(`is detected if the state is ${name} and init always returns the same instance`, () =>
      expectWarning(make(shared)));
  }

  it('is detected if the mutation is in a private field', () => {
    // prettier-ignore
    expectWarning(mutating(() => new Private(), (s) => s.get(), (s) => s.set()));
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
    expect(check(operations, model).partitions[0]!.warning).toMatch(WARNING);
  });

  it('is detected in a nondeterministic model', () => {
    const flag = SHAPES['a Set']!(fresh);
    const model = defineNondeterministicModel<unknown, Input, boolean>({
      name: 'flag',
      init: () => [flag.init()],
      step: (state, input, output) => [flag.step(state, input, output)].filter((after) => after !== ILLEGAL),
      equal: (a, b) => flag.equal!(a, b),
    });
    expectWarning(model);
  });

  it('is reported even if explanations are turned off', () => {
    const model = SHAPES['an object']!(fresh);
    const result = check(CORRECT, model, { explain: false });
    expect(toText(result, model)).toMatch(WARNING);
    expect(renderPicture(CORRECT, result, { model })).toMatch(WARNING);
  });

  it('is searched for only until the time limit if explanations are turned off', () => {
    let time = 0;
    const model = pure(
      (on) => ({ on }),
      () => time++,
    );
    const sets = Array.from({ length: 100 }, (_, i) => operation(i, 'set', true, 2 * i, 2 * i + 1));
    const history = [...sets, operation(100, 'get', false, 200, 201)];
    const result = check(history, model, { explain: false, timeLimit: 250, now: () => time });
    expect(result.verdict).toBe('invalid');
    // After the time limit, building the report replays each step of the longest order once more.
    expect(result.stats.elapsed).toBeLessThan(260 + sets.length);
  });

  it.each(['1', '2'])('is reported by the command with --workers %s', async (workers) => {
    const model = String(moduleOf(new URL('./mutating-model.test.support.ts', import.meta.url)));
    const history = [
      event(1, 'invoke', 'add'),
      event(2, 'invoke', 'size'),
      event(2, 'ok', 'size', 0),
      event(1, 'ok', 'add'),
    ];
    const { code, out } = await run(
      ['check', 'h.jsonl', '--model', model, '--workers', workers],
      history.join('\n'),
    );
    expect(out).toMatch(WARNING);
    expect(code).toBe(1);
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
    checker.add({ process: 1, type: 'ok', f: 'set', value: true });
    expect(checker.finish().partitions[0]).toMatchObject({
      verdict: 'invalid',
      warning: expect.stringMatching(WARNING) as unknown,
    });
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
    'frozen states': pure((on) => Object.freeze({ on, list: Object.freeze([1]) })),
    'functions and weak maps': pure((on) => ({ on, get: () => on, weak: new WeakMap() })),
    'states that cannot be copied': pure((on) => ({ on, deep: [revoked.proxy] })),
    'no equal': withoutEqual(pure((on) => ({ on, number: Number.NaN })) as Flag),
  } as Record<string, Flag>;

  for (const [name, model] of Object.entries(models))
    it(`reports a stale read without a mutation warning: ${name}`, () => {
      const [partition] = check(STALE, model).partitions;
      expect(partition).toMatchObject({ verdict: 'invalid', explanation: { operations: [1, 2] } });
      expect(JSON.stringify(partition)).not.toMatch(WARNING);
    });

  it('is not inspected for mutations if the history is valid', () => {
    let looks = 0;
    const ownKeys = (state: State) => {
      looks++;
      return Reflect.ownKeys(state);
    };
    const model = pure((on) => new Proxy<State>({ on }, { ownKeys }));
    const { stats } = check(CORRECT, model);
    // The search itself estimates the size of each state that it keeps.
    expect(looks).toBeLessThanOrEqual(2);
    expect(stats.steps).toBeGreaterThan(0);
  });
});
