import { beforeEach, describe, expect, it } from 'vitest';
import { VirtualClock } from '../testing/virtual-clock.test.support.ts';
import { Engine, type LoadObserver } from './engine.ts';
import { FakeTarget } from './fake-target.test.support.ts';
import { closedLoop, openLoop, type Pacing } from './pacing.ts';
import type { LoadConnection, Operation } from './target.ts';

const OPERATION: Operation = { kind: 'put', key: new Uint8Array(16), value: new Uint8Array(8) };

let clock: VirtualClock;
let target: FakeTarget;
let starts: [intendedAt: number, possibleAt: number, startedAt: number][];
let ends: [intendedAt: number, endedAt: number, error: unknown][];

const observer: LoadObserver = {
  onStart: (...times) => starts.push(times),
  onDone: (...times) => ends.push(times),
};

beforeEach(() => {
  clock = new VirtualClock();
  target = new FakeTarget(clock);
  starts = [];
  ends = [];
});

interface Load {
  readonly inFlight: number;
  readonly connections?: number;
  readonly pacing?: Pacing;
  readonly operations?: number;
}

async function start({ inFlight, connections = 1, pacing = closedLoop, operations = Infinity }: Load) {
  let left = operations;
  const engine = new Engine({
    connections: await Promise.all(Array.from({ length: connections }, () => target.open())),
    inFlight,
    clock,
    pacing,
    observer,
    operations: { next: () => (left-- > 0 ? OPERATION : null) },
  });
  engine.start();
  return engine;
}

describe('a closed loop', () => {
  it('starts a new operation whenever one ends, keeping the configured number in flight', async () => {
    const engine = await start({ inFlight: 3 });
    await clock.advance(35);
    expect(starts.map(([, , at]) => at)).toEqual([0, 0, 0, 10, 10, 10, 20, 20, 20, 30, 30, 30]);
    expect(target.mostOpen).toBe(3);
    expect(engine.open).toBe(3);
  });

  it('spreads the operations in flight evenly over the connections', async () => {
    await start({ inFlight: 4, connections: 2 });
    await clock.advance(25);
    const counts = [0, 1].map((each) => target.taken.filter(({ connection }) => connection === each).length);
    expect(counts).toEqual([6, 6]);
  });

  it('pauses a slot after an error, so that it does not flood the server', async () => {
    target.fate = () => ({ afterMs: 1, error: new Error('no') });
    await start({ inFlight: 1 });
    await clock.advance(100);
    expect(ends).toHaveLength(10);
    expect(starts.map(([, , at]) => at)).toEqual([0, 11, 22, 33, 44, 55, 66, 77, 88, 99]);
  });

  it('finishes when no operations are left', async () => {
    const engine = await start({ inFlight: 4, operations: 10 });
    await clock.until(engine.drained);
    expect(ends).toHaveLength(10);
    expect(clock.monotonicNow()).toBe(30);
  });

  it('finishes its open operations after it is stopped, but starts no new ones', async () => {
    const engine = await start({ inFlight: 2 });
    await clock.advance(15);
    engine.stop();
    await clock.until(engine.drained);
    expect([starts.length, ends.length, clock.monotonicNow()]).toEqual([4, 4, 20]);
  });

  it('reports nothing once it was abandoned', async () => {
    const engine = await start({ inFlight: 2 });
    await clock.advance(15);
    engine.abandon();
    await clock.advance(100);
    expect([ends.length, engine.open]).toEqual([2, 2]);
  });
});

describe('an open loop', () => {
  it('starts operations at their scheduled times, regardless of earlier operations', async () => {
    await start({ inFlight: 10, pacing: openLoop(250, 0) });
    await clock.advance(15);
    expect(starts).toEqual([0, 4, 8, 12].map((at) => [at, at, at]));
  });

  it('measures a delayed operation from its scheduled start', async () => {
    const pacing = openLoop(1000, 0);
    target.fate = ({ at }) => ({ afterMs: at === 0 ? 5 : 1 });
    await start({ inFlight: 1, pacing });
    await clock.advance(7.5);
    expect(starts.slice(0, 3)).toEqual([
      [0, 0, 0],
      [1, 5, 5],
      [2, 6, 6],
    ]);
    expect(ends.slice(0, 3)).toEqual([
      [0, 5, null],
      [1, 6, null],
      [2, 7, null],
    ]);
    expect(pacing.backlog(7.5)).toBe(4);
  });

  it('reports its own lag, for example after the process was paused', async () => {
    await start({ inFlight: 10, pacing: openLoop(100, 0) });
    await clock.advance(1);
    clock.freeze(24);
    await clock.advance(10);
    expect(starts).toEqual([
      [0, 0, 0],
      [10, 10, 25],
      [20, 20, 25],
      [30, 30, 30],
    ]);
  });

  it('uses its connections round-robin, even when few are busy', async () => {
    await start({ inFlight: 4, connections: 4, pacing: openLoop(50, 0) });
    await clock.advance(95);
    expect(target.taken.map(({ connection }) => connection)).toEqual([0, 1, 2, 3, 0]);
  });

  it('has no timer left once it was stopped', async () => {
    const engine = await start({ inFlight: 1, pacing: openLoop(1, 0) });
    await clock.advance(20);
    engine.stop();
    expect(clock.timers).toBe(0);
    await clock.until(engine.drained);
  });
});

describe('a target that breaks its contract', () => {
  const only = (start: LoadConnection['start']): Engine =>
    new Engine({
      connections: [{ start, close: () => Promise.resolve() }],
      inFlight: 1,
      clock,
      pacing: closedLoop,
      observer,
      operations: { next: () => OPERATION },
    });

  it('causes an error when it ends an operation twice', () => {
    let end: (error: unknown) => void = () => undefined;
    let begun = 0;
    const engine = only((_, done) => {
      begun++;
      end = done;
    });
    engine.start();
    engine.stop();
    end(null);
    expect(() => {
      end(null);
    }).toThrow('an operation ended twice');
    expect([begun, ends.length]).toEqual([1, 1]);
  });

  it('causes an error when it ends an operation synchronously', () => {
    const engine = only((_, done) => {
      done(null);
    });
    expect(() => {
      engine.start();
    }).toThrow('an operation ended while it was begun');
  });
});
