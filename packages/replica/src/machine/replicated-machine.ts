import type { Entry, LogPosition, SnapshotBytes, StateMachine } from '@seaworthy/core';

import { messageOf, ReplicaError } from '../errors.ts';
import { Sessions } from '../sessions/sessions.ts';
import { binaryAdapter, jsonAdapter, type Adapter } from './adapters.ts';
import { ANSWER_FORMAT, type Answer } from './answer.ts';
import { checkMachine, expectSynchronous, invalidMachine } from './check-machine.ts';
import { CommandBatch, type Outcome } from './command-batch.ts';
import { decodeEntry, encodeEntry, isDigestEntry, type CommandEntry, type ReplicaEntry } from './entries.ts';
import { NEWEST_FORMAT, unknown, unreadable, type MachineKind } from './format.ts';
import { MAX_COMMAND_BYTES, MAX_SESSIONS } from './limits.ts';
import { LogClock, MAX_LEAD_MS, type Stamp } from './log-clock.ts';
import { ResultsChecksum } from './results-checksum.ts';
import { admitSession, INTERNAL, sessionIdAt } from './session-policy.ts';
import { readSnapshot, writeSnapshot, type ReplicaState } from './snapshot.ts';
import type { StateHold } from './state-hold.ts';
import type { AnyStateMachine, BinaryStateMachine } from './types.ts';

export type { Outcome };

/** The payload of a digest entry that restarts the checksum of results. */
const RESTART = 1;

/**
 * The maximum size of a batch. The node sizes each batch by how long the previous batch took, and that estimate is
 * wrong when slow commands follow fast commands. Only a binary machine benefits from longer batches.
 */
const MOST_PER_BATCH = { json: 8, binary: 32 } as const;

/** The users' state machines that a replica is using or has changed. */
const claimed = new WeakSet<AnyStateMachine>();

/**
 * The state machine that the Raft node runs. It wraps the user's state machine, and adds sessions, the time, the level
 * and a checksum of the results.
 */
export class ReplicatedMachine<
  Machine extends AnyStateMachine = AnyStateMachine,
> implements StateMachine<Outcome> {
  readonly user: Machine;
  readonly kind: MachineKind;
  /** The newest level that this release knows. */
  readonly newestLevel: number;
  /** Called when an entry or a snapshot has raised the level. */
  onLevel: ((level: number) => void) | null = null;
  /**
   * Called while an entry from {@link digestEntry} is being applied. At that moment, the state reflects the log up to
   * `index`.
   */
  onDigest: ((index: number) => void) | null = null;
  /** Called with the last value of the checksum of results, before the entry at `position` restarts it. */
  onResultsEnd: ((position: LogPosition, value: number) => void) | null = null;
  /** Called while an entry with a reading of a member's clock is applied. */
  onClock: ((index: number, stamp: Stamp, isRequest: boolean) => void) | null = null;
  readonly #adapter: Adapter;
  readonly #hold: StateHold | null;
  #state: ReplicaState = {
    format: 1,
    level: 1,
    results: new ResultsChecksum(),
    allowance: 0,
    sessionBase: null,
    clock: new LogClock(),
    sessions: new Sessions<Answer>(ANSWER_FORMAT),
  };
  #isRestoring = false;
  #isChanged = false;

  /** If `hold` is given, the node must call {@link gate} before it applies entries. Throws `invalid_state_machine`. */
  constructor(given: Machine | (() => Machine), hold: StateHold | null = null) {
    this.#hold = hold;
    this.user = typeof given === 'function' ? make(given) : given;
    this.kind = checkMachine(this.user);
    this.newestLevel = this.user.level ?? 1;
    this.#adapter =
      this.kind === 'json' ? jsonAdapter(this.user) : binaryAdapter(this.user as BinaryStateMachine);
  }

  /** The format of the cluster, according to the entries that have been applied. */
  get format(): number {
    return this.#state.format;
  }

  /** The level of the cluster, according to the entries that have been applied. */
  get level(): number {
    return this.#state.level;
  }

  /**
   * A checksum of all results since the level was last raised. It is null while this release is ahead of the cluster's
   * level, because during an upgrade, different releases may word their results differently.
   */
  get resultsChecksum(): ResultsChecksum | null {
    return this.newestLevel === this.#state.level ? this.#state.results : null;
  }

  /** The value of the checksum of results, which unlike {@link resultsChecksum} is available during an upgrade too. */
  get ownResults(): number {
    return this.#state.results.value;
  }

  /** Whether the checksum of results covers any command. */
  get hasResults(): boolean {
    return this.#state.results.since !== 0;
  }

  /** Whether a restore has begun and not completed, so that the user's state may be partly replaced. */
  get isRestoring(): boolean {
    return this.#isRestoring;
  }

  /**
   * Reserves the user's machine for this replica. Throws `invalid_state_machine` if another replica uses it or has
   * changed it, because the log would then be applied to it twice.
   */
  claim(): void {
    if (claimed.has(this.user))
      throw invalidMachine(
        'this state machine belongs to another replica, or did before, so commands would be applied twice. Make a new one for each start: stateMachine: () => new MyMachine()',
      );
    claimed.add(this.user);
  }

  /** Frees the user's machine if it is unchanged, so that a refused start can be repeated with the same options. */
  release(): void {
    if (!this.#isChanged) claimed.delete(this.user);
  }

  /**
   * The entry at which every member calls {@link onDigest}. With `restarts`, each member first restarts its checksum of
   * results.
   */
  digestEntry(restarts = false): Uint8Array {
    const payload = restarts ? Uint8Array.of(RESTART) : new Uint8Array(0);
    return encodeEntry(this.kind, { type: 'digest', payload });
  }

  /**
   * Creates the entry that opens a session at the wall-clock time `now`. The entry's outcome is the session id, or
   * `busy` if the session limit has been reached.
   */
  openSessionEntry(isInternal: boolean, now: number): Uint8Array {
    const time = this.format > 1 ? Math.floor(now) : undefined;
    return encodeEntry(this.kind, { type: 'open-session', isInternal, time });
  }

  /** Validates a command before it enters the log, and returns a copy of it as bytes. */
  encodeCommand(command: unknown): Uint8Array {
    const payload = this.#adapter.encode(command);
    if (payload.length > MAX_COMMAND_BYTES)
      throw new ReplicaError(
        'invalid_argument',
        `the command has ${payload.length} bytes, and the limit is ${MAX_COMMAND_BYTES}; split it`,
      );
    let returned: unknown;
    try {
      returned = (this.user as { validate?(command: unknown): unknown }).validate?.(
        this.#adapter.decode(payload),
      );
    } catch (cause) {
      throw new ReplicaError('invalid_argument', `validate() refused the command: ${messageOf(cause)}`, {
        cause,
      });
    }
    expectSynchronous('validate', returned);
    if (returned === false) throw new ReplicaError('invalid_argument', 'validate() refused the command');
    return payload;
  }

  /**
   * The node's `applyGate`. A batch ends at a digest entry, because the digest may still be reading the state after
   * that entry has been applied.
   */
  gate(entries: readonly Entry[]): number | Promise<void> {
    const most = Math.min(entries.length, MOST_PER_BATCH[this.kind]);
    return this.#hold?.released ?? (entries.slice(0, most).findIndex(isDigestEntry) + 1 || most);
  }

  apply(entries: readonly Entry[]): readonly Outcome[] {
    const batch = new CommandBatch(this.#state, this.#adapter);
    for (const entry of entries) {
      const decoded = decodeEntry(this.kind, entry);
      if (decoded.type === 'command') {
        this.#isChanged = true;
        batch.add(entry, decoded);
      } else {
        batch.run();
        batch.outcomes.push(this.#applyOwn(entry, decoded));
      }
    }
    batch.run();
    return batch.outcomes;
  }

  /**
   * Ends the sessions to which the commands in these entries belong. Use it only in a recovery, where this member is
   * the whole cluster.
   */
  endSessionsOf(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const decoded = decodeEntry(this.kind, entry);
      if (decoded.type === 'command') this.#state.sessions.close(decoded.session);
    }
  }

  snapshot(): SnapshotBytes {
    return writeSnapshot(this.kind, this.#state, this.#adapter.snapshot(this.#hold));
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    while (this.#hold !== null && this.#hold.released !== null) await this.#hold.released;
    const before = this.level;
    this.#isRestoring = true;
    this.#isChanged = true;
    await readSnapshot(this.kind, chunks, async (state, user) => {
      this.#expectKnown(state.level, 'the snapshot');
      await this.#adapter.restore(user);
      this.#state = state;
    });
    this.#isRestoring = false;
    if (this.level > before) this.onLevel?.(this.level);
  }

  /** Applies one of the replica's own entries, as opposed to a user's command. */
  #applyOwn(position: LogPosition, entry: Exclude<ReplicaEntry, CommandEntry>): Outcome {
    const { index } = position;
    const state = this.#state;
    const { sessions, clock, format } = state;
    switch (entry.type) {
      case 'open-session': {
        if (entry.time !== undefined && !admitSession(state, entry.time)) return 'busy';
        const id = sessionIdAt(state, index, entry.time);
        sessions.open(id, entry.time ?? 0, MAX_SESSIONS, entry.isInternal ? INTERNAL : null);
        return id;
      }
      case 'close-session':
        // A replica's own session cannot be closed. A caller may know its id from `error.retry`, but other callers
        // share it.
        if (sessions.get(entry.session)?.owner !== INTERNAL) sessions.close(entry.session);
        return null;
      case 'clock':
        // From format 2 on, this clock reading may not advance the time beyond the other members' clocks at all. A
        // member compares the stamp of a command with the other clocks before sending it, but has not compared this
        // reading.
        clock.advance(entry.stamp, format === 1 ? MAX_LEAD_MS : 0);
        this.onClock?.(index, entry.stamp, entry.isRequest);
        return null;
      case 'format':
        if (entry.format > NEWEST_FORMAT)
          throw unreadable(`entry ${index} of the log`, unknown(`format ${entry.format}`));
        state.format = Math.max(format, entry.format);
        return null;
      case 'level':
        this.#raise(position, entry.level);
        return null;
      case 'digest':
        if (entry.payload[0] === RESTART) this.#restartResults(position);
        this.onDigest?.(index);
        return null;
    }
  }

  #raise(position: LogPosition, level: number): void {
    if (level <= this.level) return;
    this.#expectKnown(level, `entry ${position.index} of the log`);
    this.#state.level = level;
    this.#restartResults(position);
    this.onLevel?.(level);
  }

  #restartResults(position: LogPosition): void {
    if (this.hasResults) this.onResultsEnd?.(position, this.ownResults);
    this.#state.results = new ResultsChecksum();
  }

  #expectKnown(level: number, where: string): void {
    if (level <= this.newestLevel) return;
    throw new ReplicaError(
      'release_too_old',
      `${where} puts the cluster at level ${level}, but this state machine knows only level ${this.newestLevel}. A level never goes back: start this member with a release whose level is at least ${level}`,
    );
  }
}

function make<Machine>(factory: () => Machine): Machine {
  try {
    return factory();
  } catch (cause) {
    const hint = /^class\b/.test(String(factory)) ? `; pass new ${factory.name}(), not the class` : '';
    throw invalidMachine(`the function given as stateMachine threw: ${messageOf(cause)}${hint}`, cause);
  }
}
