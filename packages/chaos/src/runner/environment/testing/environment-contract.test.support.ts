import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { Environment, NodeAddress, NodePool } from '../environment.ts';
import { send } from './stand-in.test.support.ts';

/** A node that is starting, or is hit by a fault, does not answer. */
const RETRY = { retryOnError: true };

/** The tests that every environment must pass. They use three stand-in servers named n1, n2 and n3. */
export function environmentContract(make: () => Promise<Environment>): void {
  let environment: Environment;

  beforeAll(async () => {
    environment = await make();
    await environment.start();
    await until('all nodes to hear each other', () => reachEachOther(), RETRY);
  });
  afterAll(() => environment.stop());

  const node = (id: string): NodeAddress => environment.nodes.find((each) => each.id === id) as NodeAddress;
  const onReply = async (): Promise<string[]> => {
    const links = environment.nodes.flatMap((to) =>
      environment.nodes.filter((from) => from !== to).map((from) => ({ from: from.id, to: to.id })),
    );
    const before = await Promise.all(environment.nodes.map(send));
    await until(
      'some ticks',
      async () => {
        const now = await Promise.all(environment.nodes.map(send));
        return now.every((status, index) => status.ticks >= (before[index]?.ticks ?? 0) + 2);
      },
      RETRY,
    );
    const after = await Promise.all(environment.nodes.map(send));
    const at = (id: string): number => environment.nodes.findIndex((each) => each.id === id);
    return links
      .filter(({ from, to }) => {
        const [early, late] = [before[at(to)]?.heard[from] ?? 0, after[at(to)]?.heard[from] ?? 0];
        return late > early;
      })
      .map(({ from, to }) => `${from}>${to}`);
  };
  const ALL = ['n2>n1', 'n3>n1', 'n1>n2', 'n3>n2', 'n1>n3', 'n2>n3'];
  const reachEachOther = async (): Promise<boolean> => (await onReply()).length === ALL.length;

  describe('links', () => {
    it('can be cut in one or both directions, and healed', async () => {
      await environment.cut([{ from: 'n1', to: 'n2' }]);
      await until('n2 to stop hearing n1', async () => !(await onReply()).includes('n1>n2'), RETRY);
      expect(await environment.probe({ from: 'n1', to: 'n2' })).toBe(false);
      expect(await environment.probe({ from: 'n2', to: 'n1' })).toBe(true);
      expect(await environment.probe({ from: 'n1', to: 'n3' })).toBe(true);

      const alone = ['n1', 'n2'].flatMap((other) => [
        { from: 'n3', to: other },
        { from: other, to: 'n3' },
      ]);
      await environment.cut(alone);
      await until(
        'only n3 to be cut off',
        async () => {
          const heard = await onReply();
          return heard.length === 2 && heard.includes('n1>n2') && heard.includes('n2>n1');
        },
        RETRY,
      );
      expect(await Promise.all(alone.map((link) => environment.probe(link)))).toEqual(alone.map(() => false));

      await environment.cut([]);
      await until('all nodes to hear each other again', reachEachOther, RETRY);
      expect(await environment.probe({ from: 'n1', to: 'n3' })).toBe(true);
    });

    it('report how much the nodes themselves sent over them, and whether it arrived', async () => {
      const carried = async (link: string) => (await environment.witness?.())?.get(link);
      await environment.cut([{ from: 'n1', to: 'n2' }]);
      await until('n1 to lose something', async () => ((await carried('n1>n2'))?.lost ?? 0) > 0, RETRY);
      await until('n3 to hear n1', async () => ((await carried('n1>n3'))?.arrived ?? 0) > 0, RETRY);
      expect((await carried('n1>n3'))?.lost).toBe(0);
      await environment.cut([]);
      await until('all nodes to hear each other again', reachEachOther, RETRY);
    });

    it('must be between nodes of the cluster', async () => {
      await expect(environment.cut([{ from: 'n1', to: 'n9' }])).rejects.toThrow(/n9/);
    });
  });

  describe('a node', () => {
    it('is killed, and starts again on its data and at its address', async () => {
      const before = await send(node('n2'));
      await environment.kill('n2');
      await environment.kill('n2');
      await expect(send(node('n2'))).rejects.toThrow();
      expect(await environment.probe({ from: 'n1', to: 'n2' })).toBeUndefined();
      await environment.restart('n2');
      await environment.restart('n2');
      const after = await until('n2 to answer', () => send(node('n2')), RETRY);
      expect(after.boot).toBe(before.boot + 1);
      await until('all nodes to hear each other', reachEachOther, RETRY);
    });

    it('is replaced by a new process that keeps its data', async () => {
      const { boot } = await send(node('n2'));
      await environment.pause('n2');
      await environment.replace?.('n2');
      expect((await until('n2 to answer', () => send(node('n2')), RETRY)).boot).toBe(boot + 1);
      await until('all nodes to hear each other', reachEachOther, RETRY);
    });

    it('is shut down by its stop signal, and starts again on its data', async () => {
      const { boot } = await send(node('n2'));
      expect(await environment.shutDown?.('n2')).toEqual({ wasKilled: false });
      await expect(send(node('n2'))).rejects.toThrow();
      await environment.restart('n2');
      expect((await until('n2 to answer', () => send(node('n2')), RETRY)).boot).toBe(boot + 1);
      await until('all nodes to hear each other', reachEachOther, RETRY);
    });

    it('is paused and resumed', async () => {
      const { boot } = await send(node('n3'));
      await environment.pause('n3');
      await expect(send(node('n3'))).rejects.toThrow();
      expect(await environment.probe({ from: 'n1', to: 'n3' })).toBeUndefined();
      await environment.resume('n3');
      const after = await until('n3 to answer', () => send(node('n3')), RETRY);
      expect(after.boot).toBe(boot);
      await until('all nodes to hear each other', reachEachOther, RETRY);
    });
  });

  describe('a pool of nodes', () => {
    it('wipes a node, which then restarts with the same command', async () => {
      const pool = environment.pool as NodePool;
      const { boot } = await send(node('n2'));
      expect(boot).toBeGreaterThan(0);
      const { before, after } = await pool.empty('n2');
      expect([before > 0, after]).toEqual([true, 0]);
      await environment.restart('n2');
      expect((await until('n2 to answer', () => send(node('n2')), RETRY)).boot).toBe(1);
      await until('all nodes to hear each other', reachEachOther, RETRY);
    });

    it('can reuse the name of a released node for a new node without data', async () => {
      const pool = environment.pool as NodePool;
      await pool.add('n4', ['n1', 'n3']);
      await until('n4 to answer', () => send(node('n4')), RETRY);
      await until('n1 to hear n4', () => environment.probe({ from: 'n4', to: 'n1' }), RETRY);
      await environment.cut([{ from: 'n4', to: 'n1' }]);
      expect(await environment.probe({ from: 'n4', to: 'n1' })).toBe(false);
      await environment.cut([]);
      await environment.kill('n4');
      await environment.restart('n4');
      expect((await until('n4 to answer', () => send(node('n4')), RETRY)).boot).toBe(2);
      expect(await pool.fate('n4')).toEqual({ runs: true });
      const { clientUrl } = node('n4');
      pool.release('n4');
      expect(environment.nodes.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3']);
      expect(pool.names).toEqual(['n1', 'n2', 'n3', 'n4']);
      await pool.add('n4', ['n1']);
      expect(node('n4').clientUrl).toBe(clientUrl);
      expect((await until('n4 to answer', () => send(node('n4')), RETRY)).boot).toBe(1);
      await fetch(`${clientUrl}/end`).catch(() => undefined);
      await until('n4 to end by itself', async () => (await pool.fate('n4')).exitCode === 7, RETRY);
      expect(await pool.fate('n4')).toEqual({ runs: false, exitCode: 7 });
      await environment.kill('n4');
      pool.release('n4');
    });
  });

  describe('a clock', () => {
    it('jumps, forward and back, on one node only', async () => {
      await environment.setClock('n1', { offsetMs: 90_000, rate: 1, clocks: 'wall' });
      const forward = await environment.readClock('n1');
      expect(Math.abs(forward.wallOffsetMs - 90_000)).toBeLessThan(30 + forward.uncertaintyMs);
      const other = await environment.readClock('n2');
      expect(Math.abs(other.wallOffsetMs)).toBeLessThan(30 + other.uncertaintyMs);
      await environment.setClock('n1', { offsetMs: -5000, rate: 1, clocks: 'wall' });
      const back = await environment.readClock('n1');
      expect(Math.abs(back.wallOffsetMs + 5000)).toBeLessThan(30 + back.uncertaintyMs);
      await environment.resetClock('n1');
      const reset = await environment.readClock('n1');
      expect(Math.abs(reset.wallOffsetMs)).toBeLessThan(30 + reset.uncertaintyMs);
    });

    it('also moves the monotonic clock and its timers if the setting asks for that', async () => {
      const before = await environment.readClock('n2');
      await environment.setClock('n2', { offsetMs: 3000, rate: 1, clocks: 'wall-and-monotonic' });
      const jumped = await environment.readClock('n2');
      const slack = 30 + before.uncertaintyMs + jumped.uncertaintyMs;
      expect(Math.abs(jumped.monotonicOffsetMs - before.monotonicOffsetMs - 3000)).toBeLessThan(slack);
      await environment.resetClock('n2');
      const after = await environment.readClock('n2');
      // A monotonic clock does not go back when it is reset.
      expect(Math.abs(after.monotonicOffsetMs - jumped.monotonicOffsetMs)).toBeLessThan(
        30 + jumped.uncertaintyMs + after.uncertaintyMs,
      );
      expect(Math.abs(after.wallOffsetMs)).toBeLessThan(30 + after.uncertaintyMs);
    });

    it('drifts', async () => {
      await environment.setClock('n3', { offsetMs: 0, rate: 2, clocks: 'wall-and-monotonic' });
      // At first, a clock with the new rate shows the same time as before, so `setClock` cannot tell whether the node
      // has read the setting.
      const hasDrifted = async (): Promise<boolean> => {
        const { wallOffsetMs, uncertaintyMs } = await environment.readClock('n3');
        return wallOffsetMs > 30 + uncertaintyMs;
      };
      await until('the node to take the setting', hasDrifted, RETRY);
      const beforeEarly = performance.now();
      const early = await environment.readClock('n3');
      const afterEarly = performance.now();
      const { late, beforeLate } = await until(
        'half a second of drift',
        async () => {
          const askedAt = performance.now();
          const reading = await environment.readClock('n3');
          return reading.wallOffsetMs - early.wallOffsetMs > 500 && { late: reading, beforeLate: askedAt };
        },
        RETRY,
      );
      const afterLate = performance.now();
      // At twice the rate, a clock gains the time between two readings, each of which was taken during its call.
      const gained = late.monotonicOffsetMs - early.monotonicOffsetMs;
      const uncertaintyMs = early.uncertaintyMs + late.uncertaintyMs;
      expect(gained).toBeGreaterThan(500 - uncertaintyMs);
      expect(gained).toBeGreaterThanOrEqual(beforeLate - afterEarly - uncertaintyMs);
      expect(gained).toBeLessThanOrEqual(afterLate - beforeEarly + uncertaintyMs);
      await environment.resetClock('n3');
    });

    it('refuses a setting with a rate of 0', async () => {
      const frozen = environment.setClock('n1', { offsetMs: 0, rate: 0, clocks: 'wall' });
      await expect(frozen).rejects.toMatchObject({ code: 'fault_unsupported' });
    });
  });
}
