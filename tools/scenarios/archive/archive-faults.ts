// The faults of the archivers and of the object store. They follow each other, and overlap the faults of the nodes.
import { SeededRandom } from '@seaworthy/core/testing';
import { sum, until } from '@seaworthy/test-support';
import type { ObjectStore } from '@seaworthy/test-support/servers';

import { messageOf } from '../../../packages/chaos/src/errors.ts';
import type { NemesisContext } from '../../../packages/chaos/src/runner/nemesis/interface/nemesis.ts';
import { shuffle } from '../../../packages/chaos/src/runner/nemesis/interface/shuffle.ts';
import { pauseFor } from '../../../packages/chaos/src/util/pause-for.ts';
import type { Archivers } from './archivers.ts';
import type { Link } from './link.ts';

interface FaultContext extends Archivers {
  readonly store: ObjectStore;
  readonly random: SeededRandom;
  /** Waits for the length of the fault. */
  readonly hold: () => Promise<void>;
}

/** Injects a fault and undoes it. Returns what was seen of its effect, and rejects if nothing was. */
type Fault = (context: FaultContext) => Promise<string>;

const FAULTS: Readonly<Record<string, Fault>> = {
  async 'archiver-killed'({ first, hold }) {
    const status = await first.stop('SIGKILL');
    if (status !== 'SIGKILL') throw new Error(`the archiver had ended already, with ${status}`);
    await hold();
    await first.start();
    return 'the archiver was ended by SIGKILL';
  },
  async 'archiver-paused'({ first, hold }) {
    await first.pause();
    await hold();
    first.resume();
    return 'the process of the archiver was stopped';
  },
  async 'store-killed'({ first, store, hold }) {
    await store.kill();
    return await holdUntilNoticed([first.toStore], hold).finally(() => store.start());
  },
  'store-cut-off': (context) => cut([context.first.toStore], context),
  'nodes-cut-off': (context) => cut(context.first.toNodes, context),
};

const SECOND_ARCHIVER = 'second-archiver';

/** A run is inconclusive unless each of these has taken effect. */
export const ARCHIVE_FAULTS: readonly string[] = [...Object.keys(FAULTS), SECOND_ARCHIVER];

export interface ArchiveFaultOptions {
  readonly archivers: Archivers;
  readonly store: ObjectStore;
  readonly seed: number;
  /** The mean length of a fault, and of the pause before it. */
  readonly intervalMs: number;
}

/** Injects every kind once, in a random order, and repeats that until the time limit. */
export async function injectArchiveFaults(
  { recorder, signal, elapsedMs, timeLimitMs = 0 }: NemesisContext,
  { archivers, store, seed, intervalMs }: ArchiveFaultOptions,
): Promise<void> {
  const random = new SeededRandom(seed ^ 0x6172);
  const hold = (): Promise<void> => pauseFor(intervalMs * (0.5 + random.fraction()), signal);
  let count = 0;

  const record = async (kind: string, act: () => Promise<string>): Promise<void> => {
    // Without `effects`, the runner would guess from the name that a node was hit.
    const head = { id: `a${++count}`, kind, effects: [], nodes: [], description: kind.replaceAll('-', ' ') };
    recorder.startFault({ ...head, status: 'indeterminate', reason: 'it did not end' });
    try {
      recorder.stopFault({ ...head, status: 'installed', evidence: await act() });
    } catch (error) {
      recorder.stopFault({ ...head, status: 'indeterminate', reason: messageOf(error) });
      throw error;
    }
  };
  const inject = async (faults: readonly [kind: string, fault: Fault][]): Promise<void> => {
    for (const [kind, fault] of faults) {
      await hold();
      if (!signal.aborted) await record(kind, () => fault({ ...archivers, store, random, hold }));
    }
  };

  do {
    const round = shuffle(Object.entries(FAULTS), random);
    // Of the faults that fall into this time, only the death of the store hits the second archiver too.
    await record(SECOND_ARCHIVER, async () => {
      await archivers.second.start();
      await inject(round.splice(0, 2));
      await archivers.second.stop('SIGKILL');
      return 'a second archiver has worked on the same archive';
    });
    await inject(round);
  } while (!signal.aborted && elapsedMs() < timeLimitMs - 5 * intervalMs);
}

async function cut(links: readonly Link[], { random, hold }: FaultContext): Promise<string> {
  const how = random.pick(['closed', 'silent'] as const);
  for (const link of links) link.set(how);
  try {
    return await holdUntilNoticed(links, hold);
  } finally {
    for (const link of links) link.set(null);
  }
}

/** An outage counts only if the archiver has run into it, so it lasts at least until then. */
async function holdUntilNoticed(links: readonly Link[], hold: () => Promise<void>): Promise<string> {
  const attempts = (): number => sum(links.map((link) => link.attempts));
  const before = attempts();
  await hold();
  await until('the archiver to try to connect', () => attempts() > before, { intervalMs: 20 });
  return `the archiver tried to connect ${attempts() - before} times in vain`;
}
