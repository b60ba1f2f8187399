import type { Entry, StateMachine } from '@seaworthy/core';

/** What the log says about a command. It is the same on every member, and in every replay. */
export interface ApplyContext {
  /** The command's index in the log. It only grows, so it can serve as an id or a fencing token. */
  readonly index: number;
  /**
   * The time in milliseconds since 1970. It comes from the clock of the member that proposed the command, but advances
   * only as far as another member's clock confirms. It never goes back.
   */
  readonly time: number;
  /** The level of the cluster. */
  readonly level: number;
}

/** The optional members of a JSON or binary state machine. */
export interface MachineExtras<Command> {
  /** The newest level that this release of the state machine knows: a whole number from 1. Default 1. */
  readonly level?: number;
  /** Throws if `command` is malformed, which keeps it out of the log. Runs on the proposing member only. */
  validate?(command: Command): void;
  /** A short value that is the same on all members whose state is the same. */
  digest?(): string | number | Uint8Array;
}

/** A state machine whose commands, results and snapshots are JSON values. */
export interface JsonStateMachine<
  Command = unknown,
  Result = unknown,
  Snapshot = unknown,
> extends MachineExtras<Command> {
  /**
   * Applies one command. It must be deterministic and synchronous, and must not throw. To refuse a command, return a
   * result that says so.
   */
  apply(command: Command, context: ApplyContext): Result;
  /** Returns the whole state. No command is applied until the state is encoded, so it need not be a copy. */
  snapshot(): Snapshot;
  /** Replaces the whole state. */
  restore(snapshot: Snapshot): void;
}

/**
 * A state machine with the interface of `@seaworthy/core`, whose commands are bytes and arrive in batches. It is
 * recognised by a `snapshot()` that returns bytes.
 */
export interface BinaryStateMachine<Result = unknown>
  extends StateMachine<Result>, MachineExtras<Uint8Array> {
  /**
   * Whether `apply` gets several entries at a time. Batches end at different entries on different members, and results
   * are encoded only after the call. A result must therefore be a copy of anything that a later entry may change.
   * A batch has up to 32 entries, or 256 in a recovery. Default false.
   */
  readonly takesBatches?: boolean;
  /** Returns one result for each entry. Each `data` is a copy, which the state may keep. */
  apply(entries: readonly (Entry & ApplyContext)[]): readonly Result[];
}

/** A state machine of either kind. */
export type AnyStateMachine = JsonStateMachine | BinaryStateMachine;

/** What `propose` takes for this state machine. */
export type CommandOf<Machine extends AnyStateMachine> = Machine extends BinaryStateMachine
  ? Uint8Array
  : Parameters<Machine['apply']>[0];

/** What `propose` resolves to for this state machine. */
export type ResultOf<Machine extends AnyStateMachine> =
  Machine extends BinaryStateMachine<infer Result> ? Result : ReturnType<Machine['apply']>;
