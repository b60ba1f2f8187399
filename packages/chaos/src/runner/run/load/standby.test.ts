import { expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { Standby } from './standby.ts';

useVirtualTime();

const { signal } = new AbortController();

/** How long the third process of n1 is held while the other two wait, if `event` comes after 100 ms. */
async function heldMs(
  event: (standby: Standby) => void,
  before?: (standby: Standby) => void,
): Promise<number> {
  const standby = new Standby(1000);
  standby.invoke(0, 'n1');
  standby.invoke(1, 'n1');
  standby.invoke(3, 'n2');
  before?.(standby);
  const begin = performance.now();
  void pauseFor(100, signal).then(() => event(standby));
  await standby.hold('n1', 3, signal);
  return Math.round(performance.now() - begin);
}

it.each<[string, (standby: Standby) => void, number]>([
  ['until its node answers', (standby) => standby.complete(0, 'n1', false), 100],
  ['until its node leads', (standby) => standby.release('n1'), 100],
  ['until another node takes a write', (standby) => standby.complete(3, 'n2', true), 100],
  ['for a limited time if other nodes only read', (standby) => standby.complete(3, 'n2', false), 1000],
])(
  'Standby keeps the last free process of an unresponsive node in reserve %s',
  async (_, event, expected) => {
    expect(await heldMs(event)).toBe(expected);
  },
);

it('Standby keeps no process in reserve for a node that still serves reads', async () => {
  const read = (standby: Standby): void => {
    standby.invoke(2, 'n1');
    standby.complete(2, 'n1', false);
  };
  expect(await heldMs(() => undefined, read)).toBe(0);
});
