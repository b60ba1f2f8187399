// The effects that a sensor can detect, called senses. A busy machine can also cause delays and silence, so each effect
// must be absent both before and after the fault.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { isIPv4 } from 'node:net';

import { NODES, SILENCE_MS, type Arrival, type Sensors } from './sensors.test.support.ts';

/** Throws if its condition does not hold. It is retried until a deadline. */
export type Check = () => Promise<void>;

export interface Checks {
  readonly before?: Check;
  readonly during?: Check;
  readonly after?: Check;
}

/** Called before the injection. */
export type Sense = (sensors: Sensors) => Checks | Promise<Checks>;

export const DELAY_MS = 300;
export const BITS_PER_SECOND = 128_000;
export const JUMP_MS = 3 * 86_400_000 + 3_600_000;
const FILE_BYTES = 200_000;

/**
 * A sense that is based on a reading. The reading must satisfy `isFelt` during the fault, and `isUsual` before and
 * after the fault.
 */
function state<Value>(
  read: (sensors: Sensors) => Promise<Value>,
  isFelt: (value: Value) => boolean,
  isUsual = (value: Value): boolean => !isFelt(value),
): Sense {
  return (sensors) => {
    const check = (holds: typeof isFelt) => async (): Promise<void> => {
      const value = await read(sensors);
      assert(holds(value), `the sensor reports ${JSON.stringify(value)}`);
    };
    return { before: check(isUsual), during: check(isFelt), after: check(isUsual) };
  };
}

/**
 * A sense that is based on the messages from n1 to n2, in every network. Without a fault, all messages arrive once and
 * quickly.
 */
function messages(
  options: { count: number } & Parameters<Sensors['send']>[1],
  isFelt: (arrivals: Arrival[]) => boolean,
): Sense {
  return state(
    (sensors) => sensors.send('n1>n2', options),
    (networks) => networks.every(isFelt),
    (networks) =>
      networks.every((all) => all.length === options.count && all.every(({ ms }) => ms < DELAY_MS / 2)),
  );
}

const isAbout = (ms: number, leastMs: number): boolean => ms >= leastMs - 2 && ms < leastMs + DELAY_MS;

export const delay = (delayMs: number): Sense =>
  messages(
    { count: 10, bytes: 1000 },
    (all) => all.length === 10 && all.every(({ ms }) => isAbout(ms, delayMs)),
  );

/** Sends ten messages. The expected delay allows for netem letting up to three of them pass immediately. */
export const throttling = (delayMs = 0): Sense =>
  messages(
    { count: 10, bytes: 1000 },
    ([first, ...rest]) =>
      isAbout(first?.ms ?? NaN, delayMs) &&
      isAbout(rest[8]?.ms ?? NaN, delayMs + (7 * 8e6) / BITS_PER_SECOND),
  );

export const reordering: Sense = messages(
  { count: 20 },
  (all) => all.length === 20 && all.some(({ number }, at) => number !== at),
);

export const losses = (delayMs = 0): Sense =>
  messages(
    { count: 60, withinMs: delayMs + SILENCE_MS },
    (all) => Math.abs(all.length - 30) < 15 && all.every(({ ms }) => isAbout(ms, delayMs)),
  );

export const copies: Sense = messages({ count: 30, awaited: 31, withinMs: 1000 }, (all) => all.length > 30);

export const someDelay: Sense = state(
  async (sensors) =>
    (await Promise.all(['n1>n2', 'n2>n3', 'n3>n1'].map((link) => sensors.send(link)))).flat(2),
  (all) => all.some(({ ms }) => ms > DELAY_MS),
);

/** `expected` is the number of cut links, or a pattern that the list of cut links must match. */
export const cuts = (expected: number | RegExp): Sense =>
  state(
    (sensors) => sensors.cutLinks(),
    (links) => (typeof expected === 'number' ? links.length === expected : expected.test(links.join(' '))),
    (links) => links.length === 0,
  );

/** What becomes of a new TCP connection from n1 to n2. */
export const calls = (outcome: 'silence' | 'ECONNRESET'): Sense =>
  state(
    (sensors) => sensors.ask<string[]>('n1', 'call', { to: 'n2', withinMs: SILENCE_MS }),
    (networks) => networks.every((found) => found === outcome),
    (networks) => networks.every((found) => found === 'answer'),
  );

const addresses = (sensors: Sensors): Promise<string[]> => sensors.ask('n1', 'resolve', { to: 'n2' });

export const unknownNames: Sense = state(
  addresses,
  (all) => all.every((code) => code === 'ENOTFOUND'),
  (all) => all.every(isIPv4),
);

export const newAddresses: Sense = async (sensors) => {
  const former = await addresses(sensors);
  return {
    after: async () =>
      assert((await addresses(sensors)).every((one) => isIPv4(one) && !former.includes(one))),
  };
};

export const silence = (count: number): Sense =>
  state(
    async (sensors) => (await sensors.boots(SILENCE_MS)).filter((boot) => boot === undefined).length,
    (found) => found === count,
    (found) => found === 0,
  );

/** How long a request to n2 takes. */
export const slowness = (type: string, leastMs: number, more: object = {}): Sense =>
  state(
    async (sensors) => {
      const begin = performance.now();
      await sensors.ask('n2', type, more);
      return performance.now() - begin;
    },
    (ms) => ms >= leastMs,
    (ms) => ms < leastMs / 2,
  );

/** Checks how many nodes have a new process afterwards, and whether their old process received SIGTERM. */
export const restarts =
  (count: number | 'some', isGraceful = false): Sense =>
  async (sensors) => {
    const former = await sensors.boots();
    const after = async (): Promise<void> => {
      const boots = await sensors.boots();
      assert(!boots.includes(undefined), 'a node is down');
      const nodes = NODES.filter((_, at) => boots[at] !== former[at]);
      assert(count === 'some' ? nodes.length > 0 : nodes.length === count, `restarted: [${nodes.join()}]`);
      for (const node of nodes)
        assert.equal(
          (await sensors.system.logs(node)).includes(`SIGTERM ${former[NODES.indexOf(node)]}`),
          isGraceful,
        );
    };
    return { after };
  };

export const starvation: Sense = state(
  // A timeout counts as a share of 0, because the quota of an idle node may be too small for it to answer in time.
  (sensors) => sensors.ask<number>('n2', 'compute', {}, 5000).catch(() => 0),
  (share) => share < 0.04,
  (share) => share > 0.1,
);

export const jump: Sense = (sensors) => {
  const check = (offsetMs: number) => async (): Promise<void> => {
    const clocks = await sensors.ask<[string, number][]>('n2', 'wallClocks');
    const wrong = clocks.filter(([, ms]) => Math.abs(ms - Date.now() - offsetMs) > 120_000);
    assert(wrong.length === 0, `not ${offsetMs} ms ahead: ${wrong.map(([name]) => name).join(', ')}`);
  };
  return { during: check(JUMP_MS), after: check(0) };
};

async function offsetsOf(sensors: Sensors, clock: 'wallMs' | 'monotonicMs'): Promise<number[]> {
  const readings = await Promise.all(
    NODES.map((node) => sensors.ask<Record<typeof clock, number>>(node, 'clock')),
  );
  const now = clock === 'wallMs' ? Date.now() : Number(process.hrtime.bigint()) / 1e6;
  return readings.map((reading) => reading[clock] - now);
}

export const skew = (clock: 'wallMs' | 'monotonicMs', leastMs: number): Sense =>
  state(
    (sensors) => offsetsOf(sensors, clock),
    (offsets) => offsets.some((ms) => ms / leastMs >= 1),
    (offsets) => offsets.every((ms) => Math.abs(ms) < 200),
  );

export const writes = (outcome: 'silence' | 'ENOSPC'): Sense =>
  state(
    (sensors) =>
      sensors
        .ask('n2', 'write', { name: randomUUID(), bytes: 8192, flush: true }, 1000)
        .catch(() => 'silence'),
    (found) => found === outcome,
    (found) => found === 'written',
  );

export const lostWrites =
  (count: number): Sense =>
  async (sensors) => {
    const [synced, unsynced] = [randomUUID(), randomUUID()];
    for (const name of [synced, unsynced])
      for (const node of NODES) await sensors.ask(node, 'write', { name, bytes: 1, flush: name === synced });
    const lost = async (name: string): Promise<number> =>
      (await Promise.all(NODES.map((node) => sensors.ask(node, 'read', { name })))).filter(
        (text) => text !== 'x',
      ).length;
    return { after: async () => assert.deepEqual([await lost(synced), await lost(unsynced)], [0, count]) };
  };

/**
 * Checks the damage to the file `victim`: how many bytes it has lost, and how many of the remaining bytes have changed.
 */
export const damage =
  (isFelt: (lost: number, changed: number) => boolean): Sense =>
  async (sensors) => {
    await sensors.ask('n2', 'write', { name: 'victim', bytes: FILE_BYTES, flush: true });
    const during = async (): Promise<void> => {
      const text = await sensors.ask<string>('n2', 'read', { name: 'victim' });
      assert(text !== '' && isFelt(FILE_BYTES - text.length, text.replaceAll('x', '').length));
    };
    return { during };
  };
