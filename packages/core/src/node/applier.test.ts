import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

import { expect, it } from 'vitest';

import { logIndex, term, type Entry } from '../raft/types.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { Applier } from './applier.ts';

it('frees the entries of a long replay as it applies them', async () => {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const machine = {
    apply: (entries: readonly Entry[]) => entries.map(() => null),
    snapshot: () => new Uint8Array(0),
    restore: () => Promise.resolve(),
  };
  const ignore = (): void => undefined;
  const events = { onApplied: ignore, onRestored: ignore, onError: ignore };
  const applier = new Applier(machine, new VirtualClock(), logIndex(0), events);
  const replay = (): WeakRef<Entry>[] => {
    const entries = Array.from({ length: 2_000 }, (_, at): Entry => {
      return { index: logIndex(at + 1), term: term(1), kind: 'command', data: new Uint8Array(1) };
    });
    applier.enqueue(entries, false);
    return entries.map((entry) => new WeakRef(entry));
  };
  const entries = replay();
  // What a weak reference was made for lives at least until the task ends that made it.
  await new Promise((resolve) => setImmediate(resolve));
  collectGarbage();
  expect(applier.applied).toBe(1_024);
  expect(entries.filter((entry) => entry.deref() !== undefined).length).toBeLessThan(1_000);
});
