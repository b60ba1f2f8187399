import { setImmediate as turn } from 'node:timers/promises';

import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Client } from '../clients/connection.ts';
import { isOfKeys } from '../history/event.ts';
import type { Json, Operation, Outcome } from '../history/operation.ts';
import { parseHistory } from '../history/reader.ts';
import type { Completion, Invocation } from '../history/recorder.ts';
import { judge, runWorkload } from '../run/load/run-workload.test.support.ts';
import { makeStoreGenerator } from './single-key/make-store-generator.ts';
import { WORKLOAD_NAMES } from './workload-names.ts';
import type { Workload } from './workload.ts';
import { workloads } from './workloads.ts';

useVirtualTime();

const OPERATIONS = 80;

type Bug = 'loses' | 'repeats' | 'denies' | 'invents' | 'prepends' | 'stale' | 'overdraws';
type Transfer = Record<'from' | 'to' | 'amount', number>;

/**
 * An in-memory system for all built-in workloads. It returns numbers as text. A bug strikes at every third opportunity.
 */
class MemorySystem {
  readonly #name: string;
  readonly #bug: Bug | undefined;
  readonly #lists = new Map<string, Json[]>();
  readonly #cells = new Map<string, Json>();
  readonly #firstReads = new Map<string, Json>();
  #balances: Record<string, number> = {};
  #chances = 0;
  #ids = 0;

  constructor(name: string, bug?: Bug) {
    this.#name = name;
    this.#bug = bug;
  }

  apply({ f, key = '', value = null }: Operation): Outcome {
    if (f === 'transfer') return this.#transfer(value as Transfer);
    const result = this.#result(f, key, value);
    if (f !== 'read' && f !== 'get') return { type: this.#strikes('denies') ? 'fail' : 'ok', value: result };
    if (!this.#firstReads.has(key)) this.#firstReads.set(key, result);
    return { type: 'ok', value: this.#strikes('stale') ? this.#firstReads.get(key) : result };
  }

  #strikes(bug: Bug): boolean {
    return this.#bug === bug && ++this.#chances % 3 === 0;
  }

  #result(f: string, key: string, value: Json): Json {
    const list = this.#lists.get(key) ?? [];
    const cell = this.#cells.get(key) ?? null;
    this.#lists.set(key, list);
    switch (`${this.#name} ${f}`) {
      case 'set add':
      case 'log append':
      case 'queue enqueue':
      case 'counter add':
        if (!this.#strikes('loses')) list.splice(this.#strikes('prepends') ? 0 : list.length, 0, value);
        if (this.#strikes('repeats')) list.push(value);
        if (this.#strikes('invents')) list.push(-1);
        return 0;
      case 'set read':
        return list.length === 0 ? null : list.map(String).reverse();
      case 'log read':
        return [...list];
      case 'counter read':
        return list.length === 0 ? null : String(list.length);
      case 'queue dequeue':
        return list.shift() ?? null;
      case 'unique-ids generate':
        return this.#strikes('repeats') ? this.#ids : ++this.#ids;
      case 'lock acquire':
        if (cell !== null && !this.#strikes('repeats')) return null;
        this.#cells.set(key, value);
        return 'OK';
      case 'lock release':
        return cell === value && this.#cells.delete(key);
      case 'bank init':
        this.#balances = { ...(value as Record<string, number>), ...this.#balances };
        return null;
      case 'bank read':
        return Object.values(this.#balances).map(String);
      default:
        return this.#cellResult(f, key, value, cell);
    }
  }

  #cellResult(f: string, key: string, value: Json, cell: Json): Json {
    if (f === 'read' || f === 'get') return cell;
    if (f === 'delete') return this.#cells.delete(key);
    const [expected, next] = f === 'cas' ? (value as [Json, Json]) : [cell, value];
    if (expected !== cell) return false;
    this.#cells.set(key, f === 'append' ? `${(cell ?? '') as string}${next as string}` : next);
    return true;
  }

  #transfer({ from, to, amount }: Transfer): Outcome {
    const { [from]: source = 0, [to]: target = 0 } = this.#balances;
    if (source < amount && this.#bug !== 'overdraws') return { type: 'fail' };
    this.#balances[from] = source - amount;
    if (!this.#strikes('loses')) this.#balances[to] = target + amount;
    return { type: 'ok' };
  }
}

/**
 * `infoShare` is the share of operations that throw. Such an operation has already taken effect, takes effect later, or
 * never takes effect.
 */
function clientOf(system: MemorySystem, infoShare: number): Client {
  const random = new SeededRandom(5);
  const delayed: Operation[] = [];
  let count = 0;
  return () => ({
    async invoke(operation) {
      // The final dequeues always get their answers. Otherwise a lost answer could excuse a missing element in any
      // queue.
      const isDrain = ++count > OPERATIONS && operation.f === 'dequeue';
      const fate =
        random.chance(infoShare) && !isDrain ? random.pick(['done', 'delayed', 'dropped']) : 'answered';
      await turn();
      if (random.chance(0.5)) for (const late of delayed.splice(0)) system.apply(late);
      if (fate === 'delayed') delayed.push(operation);
      const outcome = fate === 'answered' || fate === 'done' ? system.apply(operation) : undefined;
      await turn();
      if (outcome === undefined || fate !== 'answered') throw new Error('timeout');
      return outcome;
    },
  });
}

const FEW = { keys: 2, operationsPerKey: 30 };
const EVENTUAL = { ...FEW, convergenceMs: 0 };
const LINEARIZABLE = { keys: 4, operationsPerKey: 12, consistency: 'linearizable' } as const;
const ALL = {
  kv: workloads.kv(FEW),
  register: workloads.register(FEW),
  set: workloads.set(EVENTUAL),
  queue: workloads.queue(EVENTUAL),
  counter: workloads.counter(EVENTUAL),
  'linearizable set': workloads.set(LINEARIZABLE),
  'linearizable queue': workloads.queue(LINEARIZABLE),
  'linearizable counter': workloads.counter(LINEARIZABLE),
  log: workloads.log(EVENTUAL),
  lock: workloads.lock({ keys: 1 }),
  bank: workloads.bank({ balance: 5 }),
  'unique-ids': workloads['unique-ids'](),
};

async function run(workload: Workload, bug?: Bug, infoShare = 0) {
  const { events } = await runWorkload(
    workload,
    clientOf(new MemorySystem(workload.name, bug), infoShare),
    OPERATIONS,
  );
  return { events, results: await judge(workload, events) };
}

describe('a built-in workload', () => {
  it.each(Object.entries(ALL))(
    '%s judges a correct system valid even if some of its answers are lost',
    async (_, workload) => {
      const { events, results } = await run(workload, undefined, 0.15);
      expect(events.filter(({ type }) => type === 'info')).not.toEqual([]);
      for (const result of results) expect(result).toMatchObject({ verdict: 'valid', violations: [] });
      expect(parseHistory(events.map((event) => JSON.stringify(event)).join('\n'))).toEqual(events);
      expect(events.some(isOfKeys)).toBe(false);
    },
  );

  it.each<[keyof typeof ALL, Bug, RegExp]>([
    ['kv', 'stale', /./],
    ['register', 'stale', /./],
    ['set', 'loses', /add of \d+ to set\d_\d was acknowledged, but the final read lacks it/],
    ['set', 'repeats', /more than once/],
    ['set', 'denies', /reported as failed/],
    ['set', 'invents', /returned -1, which no add/],
    ['queue', 'loses', /no dequeue returned it/],
    ['queue', 'repeats', /dequeued more than once/],
    ['counter', 'loses', /the acknowledged adds total/],
    ['counter', 'repeats', /the adds that had not failed total/],
    ['linearizable set', 'stale', /./],
    ['linearizable queue', 'prepends', /./],
    ['linearizable counter', 'stale', /./],
    ['log', 'loses', /has \d+ without \d+/],
    ['log', 'prepends', /disagree on position|has \d+ before \d+/],
    ['lock', 'repeats', /acquired lock0_0 while process \d held it/],
    ['bank', 'loses', /instead of 25/],
    ['bank', 'overdraws', /negative balance/],
    ['unique-ids', 'repeats', /generated twice/],
  ])('%s detects a buggy system (bug: %s)', async (name, bug, sentence) => {
    const { events, results } = await run(ALL[name], bug);
    const [{ verdict, violations, isEarly }] = results as [(typeof results)[number]];
    expect(verdict).toBe('invalid');
    const { operations = [] } = violations.find((violation) => sentence.test(violation.sentence)) ?? {};
    expect(new Set(operations.map((index) => events[index]?.type))).toEqual(new Set(['invoke']));
    if (sentence.source !== '.') expect(isEarly).toBe(true);
  });

  it.each(['set', 'queue', 'counter', 'log', 'bank'] as const)(
    '%s gives the verdict unknown if the final reads are missing',
    async (name) => {
      const { events } = await run(ALL[name]);
      const cut = events.filter(({ final }) => final !== true);
      expect(await judge(ALL[name], cut)).toMatchObject([{ verdict: 'unknown' }]);
    },
  );

  it('reports no loss if the run ends while it is waiting for a lagging replica', async () => {
    const workload = workloads.set({ keys: 1, convergenceMs: 600_000 });
    const added: Json[] = [];
    let reads = 0;
    const invoke = ({ f, value = null }: Operation): Outcome => {
      if (f === 'add') added.push(value);
      return { type: 'ok', value: f === 'read' && reads++ > 0 ? added : [] };
    };
    const generator = [{ f: 'add', key: 's', value: 1 }];
    const { events } = await runWorkload({ ...workload, generator }, () => ({ invoke }), 1);
    expect(events.filter(({ type }) => type === 'ok').map(({ value }) => value)).toEqual([
      1,
      [],
      ...Array.from({ length: 50 }, () => [1]),
    ]);
    expect(await judge(workload, events)).toMatchObject([{ verdict: 'valid' }]);
    expect(await judge(workload, events.slice(0, 4))).toMatchObject([{ verdict: 'unknown' }]);
  });

  it('allows a lock to expire only if leaseMs is set', async () => {
    const acquire = { workload: 'lock', f: 'acquire', key: 'l' };
    const events = [0, 1].flatMap((process) =>
      (['invoke', 'ok'] as const).map((type, at) => ({
        ...acquire,
        process,
        type,
        index: 2 * process + at,
        time: process * 2e9 + at,
        value: type === 'ok' ? true : `owner${process}`,
      })),
    );
    expect(await judge(workloads.lock({ leaseMs: 1000 }), events)).toMatchObject([{ verdict: 'valid' }]);
    expect(await judge(workloads.lock({ leaseMs: 3000 }), events)).toMatchObject([{ verdict: 'invalid' }]);
    expect(await judge(workloads.lock(), events.slice(0, 2))).toMatchObject([{ verdict: 'unknown' }]);
  });

  it.each<[keyof typeof ALL, unknown, RegExp]>([
    ['set', { rows: [] }, /read set\d_\d: expected a list of whole numbers/],
    ['set', undefined, /never returned a value for read/],
    ['queue', [1], /expected a whole number, or null/],
    ['counter', NaN, /not the number NaN/],
    ['lock', undefined, /expected true or false/],
    ['register', undefined, /cas r\d.\d \[\d,\d\]: expected true or false/],
    ['bank', { total: 25 }, /expected the balances/],
    ['unique-ids', 2 ** 60, /as a string/],
  ])('%s blames the client for the result %o', async (name, value, message) => {
    const client: Client = () => ({ invoke: () => ({ type: 'ok', value: value as Json }) });
    await expect(runWorkload(ALL[name], client, 30)).rejects.toMatchObject({
      code: 'bad_client',
      message: expect.stringMatching(message) as string,
    });
  });

  it.each([
    ['set', { f: 'add', key: 's', value: 1 }],
    ['counter', { f: 'add', key: 'c', value: -1 }],
  ] as const)(
    '%s rejects operations from a custom generator if it would misjudge them',
    async (name, generator) => {
      const client = clientOf(new MemorySystem(name), 0);
      await expect(runWorkload({ ...ALL[name], generator }, client, 2)).rejects.toMatchObject({
        code: 'bad_test',
      });
    },
  );

  it('register produces the same operations as its generator class does for the same seed', async () => {
    const client = clientOf(new MemorySystem('register'), 0);
    const { events } = await runWorkload(workloads.register(), client, 20);
    const expected = makeStoreGenerator('register', { seed: 3, repeatChance: 0.85, matchChance: 0.8 });
    const invocations = new Map<number, Invocation>();
    for (const event of events.filter(({ key, final }) => !key.startsWith('r8.') && final !== true)) {
      const { process, type } = event;
      if (type === 'invoke') {
        invocations.set(process, expected.next(process));
        expect(event).toMatchObject(invocations.get(process) as Invocation);
      } else expected.observe(process, invocations.get(process) as Invocation, event as Completion);
    }
  });

  it('has a name for the command line, and refuses an invalid option', () => {
    expect(WORKLOAD_NAMES).toEqual(expect.arrayContaining(Object.keys(workloads)));
    expect(() => workloads.set({ consistency: 'strong' as never })).toThrow(/workloads\.set\.consistency/);
  });
});
