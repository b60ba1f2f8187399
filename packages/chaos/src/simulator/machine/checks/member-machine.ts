import type { AnyStateMachine, ApplyContext, JsonStateMachine } from '@seaworthy/replica';

import { hasParts, type RealWork } from '../real-work.ts';
import {
  compareStates,
  describeCommand,
  type BinaryCommand,
  type Command,
  type GuardedMachine,
  type State,
  type Violate,
} from './guarded-machine.ts';
import { BATCH_ADVICE, type Reference, type Suspect } from './reference.ts';

export interface MemberMachineOptions {
  readonly name: string;
  readonly machine: GuardedMachine;
  /**
   * Whether the state machine belongs to the previous release. If so, its results are compared, but its state is not.
   */
  readonly isOld: boolean;
  /** Whether the run begins with the previous release, so that a snapshot may have been written by that release. */
  readonly isUpgrade: boolean;
  readonly reference: Reference;
  readonly realWork: RealWork;
  readonly violate: Violate;
  readonly onRestore: () => void;
}

const OLD_THREW =
  'This member runs the previous release. Propose a new kind of command with the level of the new release.';

/**
 * The state machine of one process. It is compared with the reference after every command, and is checked for changes
 * made outside of `apply`.
 */
export class MemberMachine {
  readonly #options: MemberMachineOptions;
  /** The state after the last `apply`. Null if the state has not been captured since the last restore. */
  #state: State | null = null;
  /** Whether a client has had direct access to the state machine since `#state` was checked. */
  #isExposed = false;
  /** The index of the last command that was applied. Null if a snapshot has been restored since then. */
  #index: number | null = null;
  #hasHadBatch = false;
  #hasRestored = false;
  #isRestoring = false;

  constructor(options: MemberMachineOptions) {
    this.#options = options;
  }

  /** Returns the object that is passed to `startReplica` in place of the user's state machine. */
  adapter(): AnyStateMachine {
    const { machine, realWork } = this.#options;
    const user = machine.user as JsonStateMachine;
    return {
      ...(user.level === undefined ? {} : { level: user.level }),
      ...(user.validate === undefined ? {} : { validate: (command: unknown) => user.validate?.(command) }),
      ...(user.digest === undefined ? {} : { digest: () => machine.digest() as string }),
      takesBatches: machine.takesBatches,
      apply: machine.isBinary
        ? (entries: unknown) => this.#apply(entries as readonly BinaryCommand[])
        : (command: unknown, context: ApplyContext) =>
            this.#apply([
              { index: context.index, json: JSON.stringify(command), context: { ...context } },
            ])[0],
      snapshot: () => {
        this.#checkExposed();
        const snapshot = machine.snapshot();
        return hasParts(snapshot) ? realWork.read(snapshot) : snapshot;
      },
      restore: (snapshot: unknown) =>
        machine.isBinary
          ? realWork.restore(snapshot as AsyncIterable<Uint8Array>, (parts) => this.#restore(parts))
          : this.#restore(snapshot),
    };
  }

  /** Returns the user's state machine, for a client that accesses it directly instead of through `read`. */
  expose(): AnyStateMachine {
    const { machine } = this.#options;
    if (this.#isRestoring) return machine.user;
    this.#state ??= machine.state();
    this.#isExposed = true;
    return machine.user;
  }

  query<Value>(query: (stateMachine: never) => Value): Value {
    this.#checkExposed();
    const user = this.expose();
    let value: Value;
    try {
      value = query(user as never);
    } finally {
      this.#checkExposed('A query of read()');
      // The query may have kept a part of the state.
      this.#isExposed = true;
    }
    const { machine, reference, isOld } = this.#options;
    if (!isOld && this.#index !== null)
      reference.compareRead(this.#suspect(), machine, this.#index, query, value);
    return value;
  }

  /** Call when the member has applied the whole log. */
  checkFinal(): void {
    const { machine, reference, isOld } = this.#options;
    this.#checkExposed();
    if (!isOld) reference.compareFinal(this.#who(), machine.state());
  }

  #apply(commands: readonly Command[]): readonly unknown[] {
    const { machine, reference, isOld, name } = this.#options;
    const last = commands.at(-1);
    if (last === undefined) return [];
    this.#checkExposed();
    for (const command of commands) reference.follow(command);
    const before = isOld ? null : (this.#state ?? machine.state());
    const results = machine.apply(commands, isOld ? OLD_THREW : undefined);
    this.#state = isOld ? null : machine.state();
    this.#index = last.index;
    this.#hasHadBatch ||= commands.length > 1;
    reference.compare(this.#suspect(), { machine, commands, results, before, after: this.#state });
    if (!isOld) reference.checkInvariants(machine, () => `on ${name} after ${describeCommand(last)}`);
    return results;
  }

  #restore(snapshot: unknown): unknown {
    const { machine, onRestore } = this.#options;
    this.#state = null;
    this.#index = null;
    this.#isExposed = false;
    this.#hasRestored = true;
    onRestore();
    const returned = machine.restore(snapshot);
    if (!(returned instanceof Promise)) return returned;
    this.#isRestoring = true;
    return returned.finally(() => (this.#isRestoring = false));
  }

  #checkExposed(culprit = 'A client'): void {
    const { machine, name, violate } = this.#options;
    if (!this.#isExposed || this.#state === null) return;
    this.#isExposed = false;
    const found = compareStates(this.#state, machine.state());
    if (found === null) return;
    violate(
      'changed-outside-apply',
      `${culprit} changed the state of ${name}: ${found.path} was ${found.one}, and is ${found.other}. Only apply() may change it; propose a command. If that field is not replicated state, name it in ignoreFields.`,
    );
  }

  #suspect(): Suspect {
    const advice = this.#hasHadBatch ? `${this.#advice()} ${BATCH_ADVICE}` : this.#advice();
    return { property: 'divergence', who: this.#who(), advice };
  }

  #advice(): string {
    const { isOld, isUpgrade } = this.#options;
    if (isOld) return 'The new release must keep the old behaviour until context.level has risen.';
    if (isUpgrade && this.#hasRestored)
      return 'The snapshot may be of the previous release: a new field needs a default in restore(), and must keep that value until context.level has risen.';
    return 'apply() must depend on nothing but the state and the command, and snapshot() must hold all of the state.';
  }

  #who(): string {
    const { name, isOld } = this.#options;
    const notes = [
      ...(isOld ? ['runs the previous release'] : []),
      ...(this.#hasRestored ? ['has restored a snapshot'] : []),
    ];
    return `The replica ${name}${notes.length === 0 ? '' : `, which ${notes.join(' and ')},`}`;
  }
}
