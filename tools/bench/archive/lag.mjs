// Measures the time from a write's acknowledgement until a segment with it appears in the archive.
import { setTimeout as pause } from 'node:timers/promises';

import { connect } from '@seaworthy/client';
import { median, round, sum } from '@seaworthy/test-support';

import { Loader } from '../load/loader.mjs';
import { atMost, NONE, targetLine } from '../targets.mjs';
import { startArchiver } from './archiver.mjs';
import { Contents, gapsIn } from './contents.mjs';
import { fullLoad, mark } from './loads.mjs';

const PUT_INTERVAL_MS = 50;
const POLL_MS = 25;
const TARGET = atMost(2);

export async function measureLag({ cluster, destinations, heatSeconds, lagSeconds }) {
  await using kv = await connect({ endpoints: cluster.endpoints, timeoutMs: 30_000 });
  const loader = await Loader.start(cluster);
  await loader.run(fullLoad(heatSeconds));
  const lines = [];
  for (const { name, newArchive } of destinations)
    for (const isFull of [false, true]) {
      const archive = newArchive();
      await using stack = new AsyncDisposableStack();
      stack.use(await startArchiver(cluster, archive));
      const contents = stack.use(await Contents.open(archive));
      const [{ lags, gaps }, load] = await Promise.all([
        timeWrites(kv, contents, lagSeconds),
        isFull ? loader.run(fullLoad(lagSeconds)) : undefined,
      ]);
      const errors = sum(Object.values(load?.result.errors ?? {}));
      const perSecond = Math.round(((load?.result.operations ?? 0) + lags.length) / lagSeconds);
      const line = (figure, target, measured) =>
        targetLine(`${name}, ${isFull ? 'full' : 'light'} load: ${figure}`, target, { measured, errors });
      lines.push(
        line('puts/s', NONE, perSecond),
        line('median, s', TARGET, round(median(lags))),
        line('maximum, s', TARGET, round(Math.max(...lags))),
        line('gaps', atMost(0), gaps),
      );
    }
  return lines;
}

/** Returns the lag of each write in seconds, and the number of gaps. */
async function timeWrites(kv, contents, seconds) {
  const { line, lastSegment } = await contents.outline();
  const done = new AbortController();
  const writeAndWait = async () => {
    const writes = await writeSteadily(kv, seconds);
    return { writes, outline: await contents.untilHas(writes.at(-1).revision) };
  };
  const [{ writes, outline }, appearances] = await Promise.all([
    writeAndWait().finally(() => done.abort()),
    watchSegments(contents.store, line, lastSegment + 1, done.signal),
  ]);
  // The segments are read only now, because decrypting them would have taken CPU time from the archiver.
  const segments = [];
  for (const { number, at } of appearances) {
    const segment = await line.segment(number);
    if ('damage' in segment) throw new Error(segment.damage);
    segments.push({ at, reached: segment.header.reached.revision });
  }
  const lags = writes.map(
    ({ revision, at }) => (segments.find(({ reached }) => reached >= revision).at - at) / 1000,
  );
  return { lags, gaps: gapsIn(outline) };
}

/** Returns the revision of each write, and when it was acknowledged. */
async function writeSteadily(kv, seconds) {
  const writes = [];
  const began = performance.now();
  for (let due = 0; due < seconds * 1000; due += PUT_INTERVAL_MS) {
    await pause(Math.max(0, began + due - performance.now()));
    const write = mark(kv).then((revision) => ({ revision, at: performance.now() }));
    // A failure is thrown below.
    write.catch(() => undefined);
    writes.push(write);
  }
  return (await Promise.all(writes)).toSorted((one, other) => one.revision - other.revision);
}

/** Notes when each segment from `first` on is first seen. The result has all that existed when `signal` was aborted. */
async function watchSegments(store, line, first, signal) {
  const appearances = [];
  for (let number = first, isLast = false; !isLast; await pause(POLL_MS)) {
    isLast = signal.aborted;
    while (await store.has(line.segmentName(number)))
      appearances.push({ number: number++, at: performance.now() });
  }
  return appearances;
}
