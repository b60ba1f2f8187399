import type { Entry, StateMachine } from '@seaworthy/core';
import { floorAbove, Sessions } from '@seaworthy/replica/internal';
import { CommandReader, decodeLoggedTransaction, WireError } from '@seaworthy/client/wire';
import type { Answer, Reply, Transaction } from '@seaworthy/client/wire';

import { Access } from './access/access.ts';
import { whyCommandRefused, whyChangeRefused } from './access/admit.ts';
import { decodeAccess, isAccessCommand } from './access/changes.ts';
import { decodeSender, isSender, type Sender } from './access/sender.ts';
import { Alarms } from './alarms.ts';
import type { Capacities } from './capacities.ts';
import { changeKey } from './change-key.ts';
import { endLeases } from './end-leases.ts';
import { boundsOf, isBatch } from './entries/batch.ts';
import { isCheckpoint } from './entries/checkpoint.ts';
import { HOUSEKEEPING } from './entries/housekeeping.ts';
import { checkLevel, levelIn, SUCCESSION_LEVEL } from './entries/level.ts';
import {
  decodeSettings,
  INITIAL_SETTINGS,
  isSettingsCommand,
  sameSettings,
  type Settings,
} from './entries/settings.ts';
import { successionIn, type Succession } from './entries/succession.ts';
import { isTraces } from './entries/traces.ts';
import { compactAt } from './keys/compaction.ts';
import { historyMsOf, limitHistory } from './keys/history-limit.ts';
import { HistoryCheckpoints } from './keys/history-marks.ts';
import type { HashSecret } from './keys/key-hash.ts';
import { KeyValueStore } from './keys/key-value-store.ts';
import { RecordPages } from './keys/record-pages.ts';
import { renumber } from './keys/renumber.ts';
import { Leases } from './leases/leases.ts';
import { rulesAt } from './level-rules.ts';
import { readKey } from './read-key.ts';
import { NO_ACCESS, NO_TRANSACTIONS, refusal, refusalOf, resultOf, success, unreadable } from './replies.ts';
import { answerOrSession } from './sessions/once.ts';
import { REPLY_FORMAT } from './sessions/reply-format.ts';
import { readSnapshot } from './snapshot/read-snapshot.ts';
import { finishHash, hashState } from './snapshot/state-hash.ts';
import { writeSnapshot, type Captured } from './snapshot/write-snapshot.ts';
import type { StateLayout } from './state-layout.ts';
import { answerQuery } from './transactions/answer-query.ts';
import { mayCopyValues } from './transactions/limits.ts';
import { isEmpty } from './transactions/scan-cost.ts';
import { Transactions } from './transactions/transactions.ts';

/** The replies to the commands of one entry, in order. */
export type Replies = readonly Reply[];

/**
 * The replicated key-value store. The same log produces the same state and the same answers on every node. The state
 * machine never reads a clock, and uses only the timestamps that leaders wrote into the log.
 */
export class KvStateMachine implements StateMachine<Replies> {
  readonly #secret: HashSecret;
  readonly #layout: StateLayout;
  /** The command that is being applied. */
  readonly #command = new CommandReader();
  #leases = new Leases();
  #store: KeyValueStore;
  #transactions: Transactions;
  #sessions = new Sessions<Reply>(REPLY_FORMAT);
  #settings: Settings = INITIAL_SETTINGS;
  #access = new Access();
  #alarms = new Alarms();
  #marks = new HistoryCheckpoints();
  #level = 1;
  #keepsOrder = false;
  #logTime = 0;
  #lastIndex = 0;
  #floor = 0;
  /** The id of a new session is this base plus the index of the entry that opens the session. */
  #sessionBase = 0;
  /** Called after keys have changed. */
  onChange: () => void = () => undefined;
  /**
   * Called when a log entry tells all replicas to build the sorted index of their keys. Range requests need that index,
   * and building it may take a long time.
   */
  onOrder: () => void = () => undefined;
  /** @internal Called at a checkpoint, which is an entry at which all replicas compute a digest of their state. */
  onCheckpoint: (index: number) => void = () => undefined;

  /** @internal Called when an entry or a snapshot has set the feature level. */
  onLevel: () => void = () => undefined;
  /** @internal Called after entries were applied. */
  onApplied: () => void = () => undefined;
  /**
   * @internal Called after each command with its sender, and after each lease that has expired. Each of these steps
   * makes at most one revision, so the replay of an archive can see every revision, even within an entry.
   */
  onStep: ((cause: Sender | 'expiry' | null) => void) | undefined;
  /** @internal The bytes of the entries that this process has applied. */
  appliedBytes = 0;
  /** @internal The bytes of the results and values in the answers to those entries. */
  answeredBytes = 0;
  /**
   * @internal Identifies the entries that servers write on their own. A member that applies only such entries counts as
   * idle.
   */
  readonly housekeeping: typeof HOUSEKEEPING = HOUSEKEEPING;
  /** @internal Lowered limits. Only simulations set them, and only before the first entry is applied. */
  capacities: Capacities = {};

  /**
   * `secret` keeps clients from choosing keys that make the store slow. Each process should choose its own secret
   * at random.
   */
  constructor(secret: HashSecret = [0, 0], layout: StateLayout = {}) {
    this.#secret = secret;
    this.#layout = layout;
    this.#store = new KeyValueStore(secret, 0, new RecordPages(layout.spareBytes), this.#leases);
    this.#transactions = new Transactions(this.#store, this.#leases);
  }

  /** The store's revision: the number of changes so far. */
  get revision(): number {
    return this.#store.revision;
  }

  /** Number of keys. */
  get keys(): number {
    return this.#store.size;
  }

  /** Bytes of memory that keys and values take. */
  get heldBytes(): number {
    return this.#store.heldBytes;
  }

  /** Number of open sessions. */
  get sessions(): number {
    return this.#sessions.size;
  }

  /** The newest timestamp in the log, in milliseconds. It is unrelated to the time of day. */
  get logTime(): number {
    return this.#logTime;
  }

  get settings(): Settings {
    return this.#settings;
  }

  /** The feature level; see `NEWEST_LEVEL`. */
  get level(): number {
    return this.#level;
  }

  /** Whether the log has told all replicas to keep their keys in order. */
  get keepsOrder(): boolean {
    return this.#keepsOrder;
  }

  /** The log time at which the leader should append a timestamp, so that leases expire. */
  get dueAt(): number {
    return this.#leases.dueAt;
  }

  /** Bytes of all keys and their values. */
  get liveBytes(): number {
    return this.#store.liveBytes;
  }

  /** The quota in bytes; 0 if there is none. */
  get quotaBytes(): number {
    return this.#store.quotaBytes;
  }

  /** Number of leases. */
  get leases(): number {
    return this.#leases.size;
  }

  /** Users, roles and tokens. */
  get access(): Access {
    return this.#access;
  }

  /** @internal The alarms that an operator has activated. */
  get alarms(): Alarms {
    return this.#alarms;
  }

  /** The leases with their keys, which authorization and cost estimates need. */
  get leasedKeys(): Leases {
    return this.#leases;
  }

  /** The user for whom a session was opened, or undefined if there is no such session. */
  ownerOf(session: number): string | null | undefined {
    return this.#sessions.get(session)?.owner;
  }

  /** @internal Whether a session remembers its answer to a write. If so, the write is never applied again. */
  hasAnswered(session: number, sequence: number): boolean {
    return this.#sessions.get(session)?.answerTo(sequence) !== undefined;
  }

  /** The store, for reading ranges and changes. */
  get store(): KeyValueStore {
    return this.#store;
  }

  /**
   * Runs a read-only transaction on the current state. A long range is cut short, and the answer says where
   * to continue.
   */
  query(body: Uint8Array, now: number = this.#logTime): Reply {
    return answerQuery(this.#transactions, body, now, this);
  }

  /** Reads `key` at this replica's applied index. */
  get(key: Uint8Array): Answer {
    return readKey(this.#store, key);
  }

  apply(entries: readonly Entry[]): readonly Replies[] {
    const { revision } = this;
    const replies = entries.map((entry) => {
      if (entry.index <= this.#lastIndex)
        throw new RangeError(`entry ${entry.index} comes after entry ${this.#lastIndex}`);
      this.#lastIndex = entry.index;
      this.appliedBytes += entry.data.length;
      return isBatch(entry.data) ? this.#applyBatch(entry) : [this.#apply(entry)];
    });
    if (this.revision > revision) this.onChange();
    this.onApplied();
    return replies;
  }

  /** Index of the newest entry that was applied. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /**
   * @internal The lower bound for revisions and ids that the latest restore or recovery has set, or 0 if there was
   * neither.
   */
  get floor(): number {
    return this.#floor;
  }

  /** @internal An upper bound of all revisions, lease ids and session ids that this state has issued. */
  get highestNumber(): number {
    return Math.max(this.revision, this.#leases.chosen, this.#sessionBase + this.#lastIndex);
  }

  /**
   * Turns the state into the start of a new cluster whose revisions continue at `revision`, so that clients
   * do not confuse them with revisions of the old cluster. Ends all sessions and alarms, and drops the history.
   */
  succeed(revision: number, keepsAccess: boolean): void {
    this.#store.skipTo(revision);
    this.#sessions = new Sessions<Reply>(REPLY_FORMAT);
    this.#marks = new HistoryCheckpoints();
    this.#alarms = new Alarms();
    if (!keepsAccess) this.#access = new Access();
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return writeSnapshot(this.#capture(), this.#layout.chunkBytes);
  }

  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return readSnapshot(chunks, this.#secret, this.#layout.spareBytes).then((restored) => {
      restored.store.watchHold = this.#store.watchHold;
      this.#store = restored.store;
      this.#leases = restored.leases;
      this.#transactions = new Transactions(restored.store, restored.leases);
      this.#sessions = new Sessions(REPLY_FORMAT, restored.sessions.values());
      this.#access = restored.access;
      this.#alarms = new Alarms(restored.alarms);
      this.#marks = new HistoryCheckpoints(restored.marks);
      this.#level = restored.level;
      this.#keepsOrder = restored.keepsOrder;
      this.#logTime = restored.logTime;
      this.#lastIndex = restored.lastIndex;
      this.#floor = restored.floor;
      this.#sessionBase = restored.sessionBase;
      this.#use(restored.settings);
      this.onLevel();
      this.onChange();
    });
  }

  /**
   * A digest of the whole state. Nodes that applied the same log get the same digest. Takes time in proportion to the
   * size of the state.
   */
  hash(): string {
    return finishHash(this.hashing());
  }

  /**
   * Computes {@link hash} incrementally, in steps of one or two milliseconds. The result describes the state at the
   * time of this call, even if more entries are applied meanwhile.
   */
  hashing(): Generator<void, string, undefined> {
    return hashState(this.#capture());
  }

  #capture(): Captured {
    return {
      revision: this.revision,
      logTime: this.#logTime,
      lastIndex: this.#lastIndex,
      settings: this.#settings,
      keys: this.#store.size,
      records: this.#store.capture(),
      sessions: [...this.#sessions.values()].map((session) => session.copy()),
      level: this.#level,
      keepsOrder: this.#keepsOrder,
      access: this.#access.revision === 0 ? null : this.#access.capture(),
      alarms: this.#alarms.all,
      since: this.#store.changesAfter,
      compacted: this.#store.since,
      floor: this.#floor,
      gap: this.#store.gap,
      sessionBase: this.#sessionBase,
      marks: this.#marks.all.slice(),
      chosenLease: this.#leases.chosen,
      leases: this.#leases.capture(),
    };
  }

  #applyBatch({ index, data }: Entry): Replies {
    const bounds = boundsOf(data);
    if (bounds === null)
      return [unreadable(index, this.#level, new WireError('invalid_request', 'the batch is malformed'))];
    const { hasTraces, checksSenders, limitsWork } = rulesAt(this.#level);
    const replies: Reply[] = [];
    const first = hasTraces && isTraces(data, bounds[0] as number) ? 2 : 0;
    let sender: Sender | null = null;
    for (let at = first; at < bounds.length; at += 2) {
      const start = bounds[at] as number;
      const end = bounds[at + 1] as number;
      if (checksSenders && isSender(data, start)) sender = decodeSender(index, data, start, end);
      else if (sender !== null && isAccessCommand(data, start))
        replies.push(this.#applyAccess(index, data.subarray(start, end), sender));
      else replies.push(this.#applyCommand(index, data, start, end, sender));
      if (limitsWork && mayCopyValues(data[start])) this.#limitMemory();
    }
    this.#limitMemory();
    return replies;
  }

  #apply({ index, data }: Entry): Reply {
    if (isSettingsCommand(data)) return this.#applySettings(data);
    if (isAccessCommand(data)) return this.#applyAccess(index, data, null);
    if (isCheckpoint(data, this.#level)) {
      this.onCheckpoint(index);
      return success(this.revision);
    }
    const level = levelIn(data);
    if (level !== null) return this.#applyLevel(index, level);
    const succession = successionIn(data);
    if (succession !== null) return this.#applySuccession(index, succession);
    const reply = this.#applyCommand(index, data, 0, data.length, null);
    this.#limitMemory();
    return reply;
  }

  /**
   * Enforces the memory limits of the sessions' answers and of the history. This runs at least once for each log entry,
   * but not after each put, because that would slow down every put.
   */
  #limitMemory(): void {
    this.#sessions.limitAnswers(this.#settings.maxAnswerMemoryBytes ?? Infinity);
    if (rulesAt(this.#level).keepsHistory) limitHistory(this.#store, this.#settings);
  }

  #applyCommand(index: number, data: Uint8Array, start: number, end: number, sender: Sender | null): Reply {
    let command: CommandReader;
    try {
      command = this.#command.read(data, undefined, start, end);
    } catch (error) {
      return unreadable(index, this.#level, error);
    }
    // Only a command within a batch begins after the entry's first byte.
    if (start > 0 && command.op === 'open-session')
      return refusal('invalid_request', 'a session is opened by an entry of its own');
    this.#advance(command.time);
    const refused = this.#access.isOn ? whyCommandRefused(this, index, command, sender) : null;
    const reply = refused ?? this.#execute(index, command);
    if (reply.ok) this.answeredBytes += (reply.answer.result ?? reply.answer.current?.value)?.length ?? 0;
    this.onStep?.(sender);
    return reply;
  }

  /** Advances log time to `time`, and expires sessions, leases and history. */
  #advance(time: number): void {
    const now = (this.#logTime = Math.max(this.#logTime, time));
    this.#sessions.expire(now, this.#settings.sessionTtlMs);
    if (!rulesAt(this.#level).keepsHistory || time === 0) return;
    if (now >= this.#leases.dueAt) endLeases(this.#leases, this.#store, now, this.#level, this.onStep);
    if (now < this.#marks.dueAt) return;
    const old = this.#marks.advance(now, this.revision, historyMsOf(this.#settings));
    if (old > 0) compactAt(this.#level, this.#store, old);
  }

  #applySettings(data: Uint8Array): Reply {
    const settings = decodeSettings(data);
    if (settings === null) return refusal('invalid_request', 'the settings are not valid');
    if (sameSettings(settings, this.#settings)) return success(this.revision);
    this.#use(settings);
    this.#sessions.limit(settings.maxSessions);
    return success(this.revision);
  }

  #use(settings: Settings): void {
    this.#settings = settings;
    this.#marks.dueAt = 0;
    this.#store.setQuota(settings.quotaBytes, settings.quotaCountsOverhead);
  }

  #applyAccess(index: number, data: Uint8Array, sender: Sender | null): Reply {
    const wanted = decodeAccess(data, this.#level);
    if (wanted === null)
      return unreadable(index, this.#level, new WireError('invalid_request', 'a change of access'));
    if ('refused' in wanted) return refusal('invalid_request', wanted.refused);
    const { change, time } = wanted;
    if (!rulesAt(this.#level).hasAccessControl) return NO_ACCESS;
    this.#advance(time);
    const refused = whyChangeRefused(this, wanted, sender);
    if (refused !== null) return refused;
    if (change.do === 'open-session') return this.#openSession(index, change.user);
    const { alarms, names } = this.capacities;
    try {
      if (change.do === 'set-alarm') this.#alarms.set(change.alarm, change.isActive, this.#level, alarms);
      else this.#access.apply(change, this.#logTime, this.#level, names);
      return success(this.revision);
    } catch (error) {
      return refusalOf(error);
    }
  }

  #applyLevel(index: number, level: number): Reply {
    checkLevel(index, level);
    if (!rulesAt(this.#level).keepsHistory && rulesAt(level).keepsHistory) this.#store.keepHistory();
    this.#level = Math.max(this.#level, level);
    this.onLevel();
    return success(this.revision);
  }

  #applySuccession(index: number, { floor: wanted, committed }: Succession): Reply {
    const { revision } = this;
    const floor = floorAbove(this.highestNumber, wanted);
    this.#applyLevel(index, SUCCESSION_LEVEL);
    this.succeed(floor - 1, true);
    // Revisions up to the lower bound that an earlier succession has set are also known to be committed, so they keep
    // their numbers.
    if (committed !== null) renumber(this.#store, Math.max(committed, this.#floor), revision);
    // Add a revision without changes, so that a watch can begin at the first revision that a read returns.
    this.#store.passRevision();
    this.#leases.inherit(floor);
    this.#sessionBase = floor - index;
    this.#floor = floor;
    return success(this.revision);
  }

  #openSession(index: number, owner: string | null): Reply {
    const id = this.#sessionBase + index;
    this.#sessions.open(id, this.#logTime, this.#settings.maxSessions, owner);
    return success(this.revision, id);
  }

  #execute(index: number, command: CommandReader): Reply {
    switch (command.op) {
      case 'open-session':
        return this.#openSession(index, null);
      case 'close-session':
        this.#sessions.close(command.session);
        return success(this.revision);
      case 'get':
        return { ok: true, answer: this.get(command.key) };
      case 'put':
      case 'append':
      case 'delete':
      case 'cas':
      case 'txn':
        return command.session === 0 ? this.#change(index, command) : this.#changeOnce(index, command);
      case 'query':
      case 'watch':
        return refusal('invalid_request', `${command.op} is no entry of the log`);
    }
  }

  #changeOnce(index: number, command: CommandReader): Reply {
    const found = answerOrSession(this.#sessions, command, this.#logTime, this.#settings);
    if (!('remember' in found)) return found;
    const { sequence } = command;
    const reply = this.#change(index, command);
    found.remember(sequence, reply);
    return reply;
  }

  #change(index: number, command: CommandReader): Reply {
    if (command.op === 'txn') return this.#transact(index, command);
    return this.#alarms.whyRefused(command.op) ?? changeKey(this.#store, command, this.#settings.valueBytes);
  }

  #transact(index: number, { body, time }: CommandReader): Reply {
    if (!rulesAt(this.#level).hasTransactions) return NO_TRANSACTIONS;
    let transaction: Transaction;
    try {
      transaction = decodeLoggedTransaction(body);
    } catch (error) {
      return unreadable(index, this.#level, error);
    }
    const refused = this.#alarms.whyTransactionRefused(transaction);
    if (refused !== null) return refused;
    if (!this.#keepsOrder && isEmpty(transaction)) {
      this.#keepsOrder = true;
      // Every replica rebuilds the sorted index, even if it has one, so that all finish at about the same time.
      this.#store.keys.dropOrder();
      this.onOrder();
    }
    try {
      const now = time === 0 ? null : this.#logTime;
      const { succeeded, outcomes } = this.#transactions.run(transaction, now, this);
      return resultOf(succeeded, this.revision, outcomes);
    } catch (error) {
      return refusalOf(error);
    }
  }
}
