import { expect, it } from 'vitest';

import { VirtualClock } from '../testing/virtual-clock.test.support.ts';
import { AddressChooser } from './address-chooser.ts';

interface Node {
  readonly state: 'ready' | 'unready' | 'refusing' | 'silent';
  readonly afterMs?: number;
}

const [READY, UNREADY, REFUSING, SILENT] = (['ready', 'unready', 'refusing', 'silent'] as const).map(
  (state): Node => ({ state }),
) as [Node, Node, Node, Node];

function setUp() {
  const clock = new VirtualClock();
  const chooser = new AddressChooser(clock);
  const probe = ({ state, afterMs = 1 }: Node, over: AbortSignal): Promise<boolean> =>
    new Promise((resolve, reject) => {
      if (state === 'silent') return;
      const answer = (): void =>
        state === 'refusing' ? reject(new Error(state)) : resolve(state === 'ready');
      over.addEventListener('abort', clock.schedule(afterMs, answer));
    });
  const choose = (nodes: readonly Node[], signal = new AbortController().signal): Promise<Node | undefined> =>
    clock.until(chooser.choose(nodes, probe, signal));
  return { clock, choose };
}

it('the address chooser finds the ready node quickly, however many other nodes there are', async () => {
  const { clock, choose } = setUp();
  const began = clock.monotonicNow();
  expect(await choose([UNREADY, REFUSING, ...Array<Node>(30).fill(SILENT), READY])).toBe(READY);
  expect(clock.monotonicNow() - began).toBeLessThan(300);
  expect(clock.timers).toBe(0);
});

it('the address chooser falls back to a node that is not ready if no other node answers', async () => {
  const { choose } = setUp();
  expect(await choose([SILENT, REFUSING, UNREADY])).toBe(UNREADY);
  expect(await choose([REFUSING, REFUSING])).toBeUndefined();
});

it('the address chooser extends its wait for a distant node with each new attempt', async () => {
  const { choose } = setUp();
  const distant: Node = { state: 'ready', afterMs: 900 };
  const nodes = [UNREADY, distant];
  expect([await choose(nodes), await choose(nodes), await choose(nodes)]).toEqual([
    UNREADY,
    UNREADY,
    distant,
  ]);
});

it('the address chooser alternates between ready nodes', async () => {
  const { choose } = setUp();
  const nodes = [READY, { ...READY }];
  expect(await choose(nodes)).toBe(nodes[0]);
  expect(await choose(nodes)).toBe(nodes[1]);
});

it('the address chooser gives up when its signal is aborted', async () => {
  const { clock, choose } = setUp();
  const abort = new AbortController();
  clock.schedule(10, () => abort.abort());
  expect(await choose([SILENT, SILENT], abort.signal)).toBeUndefined();
  expect(clock.timers).toBe(0);
});
