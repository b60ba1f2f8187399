import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { median, round, until } from '@seaworthy/test-support';
import { status, stop } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { now } from '../load/timeline.mjs';
import { residentBytes } from '../usage.mjs';
import { longestStall, rateIn, silenceAfter } from './gaps.mjs';
import { SnapshotWatch } from './snapshot-watch.mjs';

/** The default of the server, in milliseconds. */
const ELECTION_TIMEOUT_MS = 500;
/** The number of puts in flight. */
export const IN_FLIGHT = 256;
const SETTLE_MS = 3000;
const BEFORE_MS = 2000;
const LAG_MS = 5000;
/** The time allowed for catching up with a million keys of 256 bytes. A larger store gets proportionally more time. */
const CATCH_UP_SECONDS = 120;
const KEY_BYTES = 64;
const USUAL_BYTES = 1_000_000 * (KEY_BYTES + 256);
const POLL_MS = 100;

/**
 * Measures a cluster that holds many keys, under a continuous load of puts. It covers memory use, snapshots, a node
 * that restarts, a node that lags behind, leaders that are killed, and a node that is added.
 */
export async function measureLargeStore(directory, { keys, valueBytes, kills, snapshotSeconds }) {
  const times = Math.max(1, (keys * (KEY_BYTES + valueBytes)) / USUAL_BYTES);
  const cluster = await startSeaworthy(directory);
  const loader = await Loader.start(cluster);
  const story = new Story(cluster, loader, directory, {
    keys,
    valueBytes,
    patience: times * CATCH_UP_SECONDS,
  });
  try {
    const memory = await story.fill();
    return {
      memory,
      'no event': await story.quiet(),
      snapshot: await story.snapshots(times * snapshotSeconds),
      'follower restarted': await story.restartFollower(),
      'follower lags': await story.lag(),
      'leader killed': await story.killLeaders(kills),
      'node added': await story.addNode(),
    };
  } finally {
    await loader.stop();
    await cluster.stop();
  }
}

class Story {
  #cluster;
  #loader;
  #directory;
  #plan;
  /** How many seconds a node may take to catch up. */
  #patience;

  constructor(cluster, loader, directory, { keys, valueBytes, patience }) {
    this.#cluster = cluster;
    this.#loader = loader;
    this.#directory = directory;
    this.#patience = patience;
    this.#plan = { keys, keyBytes: KEY_BYTES, valueBytes, inFlight: IN_FLIGHT, warmupSeconds: 0, rounds: 1 };
  }

  /** Fills the store, and measures how much more memory than an empty server the largest node uses. */
  async fill() {
    const { processes } = this.#cluster;
    const resident = () => processes.map(({ pid }) => residentBytes(pid));
    const empty = resident();
    const { result } = await this.#loader.run({ ...this.#plan, fill: true, seconds: 0.5 });
    await pause(SETTLE_MS);
    const perKey = resident().map((bytes, node) => (bytes - empty[node]) / this.#plan.keys);
    return {
      'filled in s': round(result.fillSeconds),
      'bytes per key': round(Math.max(...perKey)),
      'resident MiB': resident().map((bytes) => Math.round(bytes / 2 ** 20)),
    };
  }

  async quiet() {
    const { timeline, span } = await this.#underLoad(() => pause(2 * BEFORE_MS));
    return {
      'puts/s': round(rateIn(timeline, span)),
      'longest stall ms': round(longestStall(timeline, span)),
    };
  }

  /** The stalls while any of the nodes writes a snapshot. */
  async snapshots(seconds) {
    const leader = await this.#cluster.leader();
    const watches = this.#cluster.processes.map(
      (_, node) => new SnapshotWatch(join(this.#directory, `n${node + 1}`, 'snapshots')),
    );
    const { timeline, span } = await this.#underLoad(() =>
      until('a snapshot of the leader', async () => watches[leader].spans[0], {
        retryOnError: true,
        timeoutMs: seconds * 1000,
      }).catch(() => undefined),
    );
    for (const watch of watches) watch.stop();
    const spans = watches.flatMap((watch) => watch.spans);
    if (watches[leader].spans.length === 0) return { note: `none of the leader within ${seconds} s` };
    const lengths = watches[leader].spans.map(({ from, to }) => to - from);
    return {
      'snapshots seen': spans.length,
      'written in ms': round(median(lengths)),
      'puts/s': round(rateIn(timeline, span)),
      'puts/s meanwhile': round(median(watches[leader].spans.map((each) => rateIn(timeline, each)))),
      'longest stall ms': round(longestStall(timeline, ...spans)),
    };
  }

  async restartFollower() {
    const follower = await this.#follower();
    return await this.#disturb(follower, async () => {
      await stop([this.#cluster.processes[follower]]);
      this.#cluster.restart(follower);
    });
  }

  async lag() {
    const follower = await this.#follower();
    const { pid } = this.#cluster.processes[follower];
    return await this.#disturb(follower, async () => {
      process.kill(pid, 'SIGSTOP');
      await pause(LAG_MS);
      process.kill(pid, 'SIGCONT');
    });
  }

  /** Measures the time from killing the leader to the first successful put. */
  async killLeaders(times) {
    const killed = [];
    const { timeline } = await this.#underLoad(async () => {
      for (let time = 0; time < times; time++) {
        await pause(BEFORE_MS);
        const leader = await this.#cluster.leader();
        killed.push(now());
        await stop([this.#cluster.processes[leader]]);
        await pause(BEFORE_MS);
        this.#cluster.restart(leader);
        await this.#caughtUp(leader);
      }
    });
    const stalls = killed.map((at) => silenceAfter(timeline, at));
    return {
      times,
      'median ms': round(median(stalls)),
      'longest ms': round(Math.max(...stalls)),
      'longest, in election timeouts': round(Math.max(...stalls) / ELECTION_TIMEOUT_MS),
    };
  }

  /** Measures the time from the start of an empty node until it is a voter. */
  async addNode() {
    let added;
    let votes;
    const { timeline, span } = await this.#underLoad(async () => {
      await pause(BEFORE_MS);
      added = now();
      await this.#cluster.add(this.#patience);
      votes = now();
    });
    const meanwhile = { from: added, to: votes };
    return {
      'votes after s': round((votes - added) / 1000),
      'puts/s before': round(rateIn(timeline, { from: span.from, to: added })),
      'puts/s meanwhile': round(rateIn(timeline, meanwhile)),
      'longest stall ms': round(longestStall(timeline, meanwhile)),
    };
  }

  /**
   * Applies `act` to a follower while the puts continue, and waits until the follower has caught up with the leader.
   */
  async #disturb(follower, act) {
    let hit;
    let back;
    let whole;
    const { timeline, span } = await this.#underLoad(async () => {
      await pause(BEFORE_MS);
      hit = now();
      await act();
      back = now();
      await this.#caughtUp(follower);
      whole = now();
    });
    const meanwhile = { from: hit, to: whole };
    return {
      'puts/s before': round(rateIn(timeline, { from: span.from, to: hit })),
      'puts/s meanwhile': round(rateIn(timeline, meanwhile)),
      'longest stall ms': round(longestStall(timeline, meanwhile)),
      'caught up after s': round((whole - back) / 1000),
    };
  }

  async #underLoad(act) {
    const from = now();
    const running = this.#loader.begin({ ...this.#plan, seconds: 3600 });
    // If `act` fails, its error is reported instead of the load's error.
    running.catch(() => undefined);
    try {
      await act();
    } finally {
      this.#loader.finish();
    }
    const { timeline } = await running;
    return { timeline, span: { from, to: timeline.endedAt } };
  }

  async #follower() {
    return ((await this.#cluster.leader()) + 1) % this.#cluster.endpoints.length;
  }

  /** Waits until a node has applied what the leader had committed a little earlier. */
  async #caughtUp(node) {
    const { endpoints } = this.#cluster;
    await until(
      'a node to catch up',
      async () => {
        const { commit } = await status(endpoints[await this.#cluster.leader()]);
        await pause(POLL_MS);
        return (await status(endpoints[node])).applied >= commit ? true : undefined;
      },
      { retryOnError: true, timeoutMs: this.#patience * 1000 },
    );
  }
}
