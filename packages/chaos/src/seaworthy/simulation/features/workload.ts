import { isSeaworthyError, type SeaworthyError } from '@seaworthy/client';

import type { Checks } from './checks.ts';
import type { Holding } from './holder-check.ts';
import { attempt, type Host } from './host.ts';
import type { RunContext } from './run-context.ts';
import { DATA_PREFIX, HELD_PREFIX, type HeldLease, type StoreClient } from './store-client.ts';
import type { WatchStart } from './watch-check.ts';

/** How often a client polls for a pending watch event or loss signal. */
const POLL_MS = 250;
const RETRY_MS = 500;
const SHORT_WATCH_MS = 2_000;
const LONG_WATCH_MS = 10_000;
/** After a quiet period, how long the watchers get to read and start watching before the first write. */
const HEAD_START_MS = 1_000;
/** The TTL of a lease, in election timeouts. */
const TTL_TIMEOUTS = 12;

/** The clients of a feature run, each in its own loop. They report every response to the checks. */
export class Workload {
  /** The TTL of every lease. */
  readonly ttlMs: number;
  readonly #run: RunContext;
  readonly #host: Host;
  readonly #checks: Checks;
  #latestPut: { readonly cluster: number; readonly revision: number; readonly atMs: number } | null = null;
  #quietUntilMs = 0;
  #isStopped = false;

  constructor(run: RunContext, host: Host, checks: Checks) {
    this.#run = run;
    this.#host = host;
    this.#checks = checks;
    this.ttlMs = TTL_TIMEOUTS * run.plan.electionTimeoutMs;
  }

  /** Starts a quiet period: no client changes a key until `untilMs`. Watches stay open, and some leases stay held. */
  keepQuiet(untilMs: number): void {
    this.#quietUntilMs = untilMs;
  }

  /** Clients start no new operations. */
  stop(): void {
    this.#isStopped = true;
  }

  addWriter(client: StoreClient): void {
    this.#repeat(client, async () => {
      await this.#put(client);
      if (this.#host.random.chance(0.4)) await this.#read(client);
      await this.#think(1_000);
    });
  }

  addWatcher(client: StoreClient, isGuest: boolean): void {
    this.#host.spawn(client.name, async () => {
      while (!this.#isStopped) await this.#watch(client, isGuest, [SHORT_WATCH_MS, LONG_WATCH_MS]);
    });
  }

  /**
   * Adds a watcher whose watches are short and each use a new connection. If a node stalls, some watch will then start
   * on that node soon afterwards.
   */
  addRoamingWatcher(name: string, connect: (turn: number) => StoreClient & AsyncDisposable): void {
    this.#host.spawn(name, async () => {
      for (let turn = 0; !this.#isStopped; turn++) {
        await using client = connect(turn);
        await this.#watch(client, false, [SHORT_WATCH_MS]);
      }
    });
  }

  /** `open` resolves with the id of a new session, or with null. */
  addSessionOpener(name: string, open: () => Promise<number | null>): void {
    const { sessionIds } = this.#checks;
    this.#repeat({ name }, async () => {
      const floor = sessionIds.highest;
      const id = await open();
      this.#run.note(`${name} opens session: ${id ?? 'failed'}`);
      if (id !== null) sessionIds.given(id, `${name} at ${this.#host.nowMs} ms`, floor);
      await this.#think(2_000);
    });
  }

  /** Repeats `act` with pauses of up to `pauseMs`, except in quiet times. */
  addLoop(name: string, pauseMs: number, act: () => Promise<void>): void {
    this.#repeat({ name }, async () => {
      await act();
      await this.#think(pauseMs);
    });
  }

  addHolder(client: StoreClient): void {
    this.#repeat(client, async () => {
      await (this.#host.random.chance(0.75) ? this.#lock(client) : this.#lease(client));
      await this.#think(1_000);
    });
  }

  /**
   * Adds a client that holds each lease until the lease is lost. This ensures that some client holds a lease whenever
   * the cluster is replaced.
   */
  addLongHolder(client: StoreClient): void {
    this.#repeat(client, async () => {
      await this.#lease(client, true);
      await this.#think(1_000);
    });
  }

  #repeat({ name }: Pick<StoreClient, 'name'>, act: () => Promise<void>): void {
    this.#host.spawn(name, async () => {
      while (!this.#isStopped) {
        await act();
        await this.awaitQuietEnd(HEAD_START_MS);
      }
    });
  }

  async #put(client: StoreClient): Promise<void> {
    const { writes, watches, deadlines, cluster } = this.#checks;
    const write = writes.begin(client.name, this.#pickKey(), this.#host.nowMs);
    const { key, value } = write;
    const revision = await this.#call(client, `put ${key} ${value}`, client.put(key, value));
    if (isSeaworthyError(revision)) {
      writes.failed(write, revision.outcome);
      if (revision.outcome === 'unknown') this.#run.exercised.unknownOperations++;
      else if (!revision.retryable) this.#checks.answered(client.name);
      return;
    }
    const isOfPresentCluster = cluster === this.#checks.cluster;
    writes.acknowledged(write, revision, isOfPresentCluster);
    if (isOfPresentCluster) watches.acknowledged({ key, value, revision });
    this.#latestPut = { cluster, revision, atMs: this.#host.nowMs };
    this.#checks.answered(client.name);
    deadlines.onProgress(this.#host.nowMs);
  }

  /** Resolves with the revision of the store. */
  async #read(client: StoreClient): Promise<number | SeaworthyError> {
    const key = this.#pickKey();
    const check = this.#checks.writes.beginRead(client.name, key);
    const reading = await this.#call(client, `get ${key}`, client.get(key));
    if (isSeaworthyError(reading)) return reading;
    check(reading);
    return reading.revision;
  }

  /** Chooses the revision at which a watch starts. Resolves with null if the client has no revision to watch from. */
  async #findStart(client: StoreClient): Promise<Pick<WatchStart, 'since' | 'readAtMs'> | null> {
    const { random } = this.#host;
    const revision = await this.#read(client);
    // The recipes in etcd's Go client start a watch at the revision of the read. Most other programs start at the next
    // revision.
    if (!isSeaworthyError(revision))
      return { since: Math.max(1, revision + random.below(2)), readAtMs: this.#host.nowMs };
    // A user who has lost the read permission may still try to resume a watch for which changes are waiting.
    const latest = this.#latestPut;
    return revision.code === 'permission_denied' && latest?.cluster === this.#checks.cluster
      ? { since: latest.revision, readAtMs: latest.atMs }
      : null;
  }

  /**
   * Runs one watch. It stays open for at most one of the durations in `spansMs`, and after that until it has caught up.
   */
  async #watch(client: StoreClient, isGuest: boolean, spansMs: readonly number[]): Promise<void> {
    const host = this.#host;
    const { watches, writes } = this.#checks;
    const start = await this.#findStart(client);
    if (start === null) {
      await host.wait(RETRY_MS);
      return this.awaitQuietEnd(0);
    }
    const { since } = start;
    const watch = watches.begin({ client: client.name, isGuest, ...start });
    const stop = new AbortController();
    host.onClose(() => stop.abort());
    const watching = client.watch(since, stop.signal, (change) => {
      if (watch.isOver) return;
      this.#run.note(`${client.name} sees ${change.value} at ${change.revision}`);
      watches.delivered(watch, change, writes.observed(change)?.beganMs ?? 0);
    });
    const ending = this.#call(client, `watch from ${since}`, watching);
    host.spawn(client.name, async () => {
      const error = await ending;
      if (isSeaworthyError(error) && !watch.isOver) watches.ended(watch, error.code, host.nowMs);
    });
    await this.#think(host.random.pick(spansMs));
    if (this.#isQuiet) {
      await this.awaitQuietEnd(0);
      if (host.random.chance(0.3)) await this.#think(10_000);
    }
    while (watches.isBehind(watch)) await host.wait(POLL_MS);
    watches.ended(watch, null, host.nowMs);
    stop.abort();
  }

  async #lease(client: StoreClient, isKept = false): Promise<void> {
    const { leaseIds } = this.#checks;
    const floor = leaseIds.highest;
    const lease = await this.#call(client, 'lease', client.lease(this.ttlMs));
    if (isSeaworthyError(lease)) return;
    leaseIds.given(lease.id, `${client.name} at ${this.#host.nowMs} ms`, floor);
    await this.hold(client, lease, null, isKept);
  }

  async #lock(client: StoreClient): Promise<void> {
    const { revisions, leaseIds } = this.#checks;
    const name = `${HELD_PREFIX}${this.#host.random.pick(['a', 'a', 'b'])}`;
    const floors = { token: revisions.highest, lease: leaseIds.highest };
    const lock = await this.#call(client, `lock ${name}`, client.lock(name, this.ttlMs));
    if (isSeaworthyError(lock)) return;
    const { key, token } = lock;
    const owner = `the lock ${key} of ${client.name}`;
    revisions.given(token, owner, floors.token);
    leaseIds.given(Number.parseInt(key.slice(name.length + 1), 16), owner, floors.lease);
    await this.hold(client, lock, { name, key, isNotifiedOfDeletion: client.api === 'native' });
  }

  /**
   * Holds a lease or a lock for a while, and then disposes of it. If the holder is due a loss signal, it waits for that
   * signal first.
   */
  async hold(
    { name }: Pick<StoreClient, 'name'>,
    held: Omit<HeldLease, 'id'>,
    lock: Holding['lock'],
    isKept = false,
  ): Promise<void> {
    const { holders, violate } = this.#checks;
    const holding = { client: name, signal: held.signal, ttlMs: this.ttlMs, lock };
    holders.acquired(holding);
    const { cluster } = this.#checks;
    held.signal.addEventListener('abort', () => {
      const reason: unknown = held.signal.reason;
      // Losing a lease to `unauthenticated` is a violation only within one cluster, because a new cluster may not know
      // the login.
      if (isSeaworthyError(reason) && reason.code === 'unauthenticated' && cluster === this.#checks.cluster)
        violate('lease-outlives-login', `${name} has lost its lease: ${reason.message}`);
    });
    await this.#think(lock === null ? 6_000 : 2_500);
    if (lock === null) await this.awaitQuietEnd(HEAD_START_MS);
    while (holders.isOwedSignal(holding) || (isKept && !held.signal.aborted && !this.#isStopped))
      await this.#host.wait(POLL_MS);
    holders.released(holding);
    if (held.signal.aborted) this.#run.exercised.losses++;
    this.#run.note(`${name} ${held.signal.aborted ? 'has lost' : 'releases'} ${lock?.key ?? 'its lease'}`);
    const error = await attempt(held.dispose());
    if (isSeaworthyError(error))
      violate('true-outcome', `disposing threw ${error.code} at ${name}, which hides any error of the block`);
  }

  /** Counts a call and writes it into the trace. */
  async #call<Result>(
    { name, api }: StoreClient,
    what: string,
    call: Promise<Result>,
  ): Promise<Result | SeaworthyError> {
    const { exercised } = this.#run;
    this.#run.note(`${name} ${what}`);
    const result = await attempt(call);
    if (isSeaworthyError(result))
      this.#run.note(`${name} ${what}: ${result.code} (${result.outcome}), ${result.message}`);
    else {
      this.#run.note(`${name} ${what}: ${JSON.stringify(result ?? 'done')}`);
      exercised.operations++;
      if (api === 'etcd') exercised.etcdOperations++;
    }
    return result;
  }

  get #isQuiet(): boolean {
    return this.#host.nowMs < this.#quietUntilMs;
  }

  async awaitQuietEnd(longerMs: number): Promise<void> {
    if (this.#isQuiet) await this.#host.wait(this.#quietUntilMs + longerMs - this.#host.nowMs);
  }

  #think(atMostMs: number): Promise<void> {
    return this.#host.wait(atMostMs * this.#host.random.fraction());
  }

  #pickKey(): string {
    return `${DATA_PREFIX}${this.#host.random.below(this.#run.plan.keys)}`;
  }
}
