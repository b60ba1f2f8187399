import type { AnyStateMachine } from '@seaworthy/replica';

import { messageOf } from '../../../errors.ts';
import { whereThrown } from '../guards/user-line.ts';
import { partsOf } from '../real-work.ts';
import { findReadDifference } from './compare-reads.ts';
import { findShared } from './find-shared.ts';
import {
  compareStates,
  describeCommand,
  GuardedMachine,
  type Command,
  type MachineContext,
  type State,
} from './guarded-machine.ts';
import { findDifference, findReordering, toTree, type Difference, type ValueTree } from './value-tree.ts';

export interface ReferenceOptions extends MachineContext {
  readonly make: () => AnyStateMachine;
  readonly invariants: Readonly<Record<string, (stateMachine: never) => unknown>>;
}

/** What a command did to the reference. */
interface Step {
  readonly command: Command;
  readonly before: State;
  readonly result: ValueTree;
  readonly after: State;
}

/**
 * The effect of a batch of commands on a state machine other than the reference. A state that is null is not compared.
 */
export interface Applied {
  readonly machine: GuardedMachine;
  readonly commands: readonly Command[];
  readonly results: readonly unknown[];
  readonly before: State | null;
  readonly after: State | null;
}

/** A state machine that is compared with the reference, and the message to report if it differs. */
export interface Suspect {
  readonly property: string;
  readonly who: string;
  readonly advice: string;
}

const COPY: Suspect = {
  property: 'snapshot',
  who: 'A replica that has just restored a snapshot',
  advice:
    'Something that apply() depends on does not come back from the snapshot, such as a #private field, the order of a collection, two references to one object, or a variable outside the state machine.',
};

export const BATCH_ADVICE =
  'Each member splits the log into batches differently, so nothing may depend on which entries arrive together, and a result must not refer to state that a later entry changes.';

const BATCHED: Suspect = {
  property: 'batching',
  who: 'A replica that gets several commands in one call of apply()',
  advice: BATCH_ADVICE,
};
/** The batch lengths that the batching state machine cycles through. */
const BATCH_LENGTHS = [2, 3, 5];

/** Once per this many commands, the snapshot is restored over an older state, as on a follower that fell behind. */
const OVERWRITE_EVERY = 4;
const COPY_THREW =
  'It does so only after restore(), which must rebuild what a snapshot cannot hold, such as instances of classes and indexes.';
const IGNORE_ADVICE = 'If that field is not replicated state, name it in ignoreFields.';

/**
 * The reference state machine, which the members are compared with. It applies each command of the log once, and never
 * restarts.
 *
 * After every command, its snapshot is restored into a copy. The copy must have the same state, and must apply the next
 * command with the same effect. This reveals bugs that reflection cannot see, such as a `#private` field that the
 * snapshot omits, or a dependence on iteration order.
 */
export class Reference {
  readonly machine: GuardedMachine;
  readonly #options: ReferenceOptions;
  readonly #steps = new Map<number, Step>();
  #state: State;
  #last: Command | null = null;
  #copy: { readonly machine: GuardedMachine; readonly state: State } | null = null;
  #older: GuardedMachine | null = null;
  /** For binary state machines: a second instance that also never restarts, but receives its commands in batches. */
  readonly #batched: {
    readonly machine: GuardedMachine;
    readonly waiting: Command[];
    batches: number;
  } | null;

  constructor(options: ReferenceOptions) {
    this.#options = options;
    this.machine = new GuardedMachine(options.make, options);
    this.#state = this.machine.state();
    this.#batched = this.machine.takesBatches
      ? { machine: new GuardedMachine(options.make, options), waiting: [], batches: 0 }
      : null;
  }

  get commands(): number {
    return this.#steps.size;
  }

  /** Checks the initial state. */
  begin(): void {
    const { make, violate } = this.#options;
    const found = compareStates(this.#state, new GuardedMachine(make, this.#options).state());
    if (found !== null)
      violate(
        'nondeterminism',
        `Two new state machines differ: ${found.path} is ${found.one} in one and ${found.other} in the other. ${IGNORE_ADVICE}`,
      );
    this.#checkOwnInvariants();
    this.#restoreCopy();
  }

  /** Applies `command` to the reference, unless it was already applied for another member. */
  follow(command: Command): void {
    if (this.#steps.has(command.index)) return;
    const before = this.#state;
    // Only the first part of the snapshot is read now. The rest is read after the next command, as may happen in a
    // replica.
    const read =
      before.snapshot === null
        ? this.#options.realWork.beginReading(this.machine.snapshot() as AsyncIterable<Uint8Array>)
        : null;
    const result = toTree(this.machine.apply([command])[0]);
    this.#state = this.machine.state();
    this.#steps.set(command.index, { command, before, result, after: this.#state });
    const where = this.#where();
    this.#last = command;
    this.#checkOwnInvariants();
    this.#applyInBatch(command);
    if (read !== null) return this.#restoreParts(read, before, where, command);
    if (this.#copy !== null) this.#applyToCopy(this.#copy.machine, this.#copy.state, command);
    this.#restoreCopy();
  }

  /** Reports the first result or state in which the suspect differs. */
  compare({ property, who, advice }: Suspect, { machine, commands, results, before, after }: Applied): void {
    for (const [position, { index }] of commands.entries()) {
      const step = this.#steps.get(index) as Step;
      const isLast = position === commands.length - 1;
      const found =
        findDifference(step.result, toTree(results[position]), 'the result') ??
        (isLast && after !== null ? compareStates(step.after, after) : null);
      if (found === null) continue;
      const cause =
        (before === null || position > 0 ? null : describeReordering(step.before, before)) ?? advice;
      const shared = findShared(this.machine.user, machine.user, 'stateMachine', this.#options.ignoredFields);
      const sharing =
        shared === null
          ? ''
          : ` Both hold the same object as ${shared}; if apply() changes it, give each state machine its own.`;
      return this.#options.violate(
        property,
        `${describeDifference(who, found, `after ${describeCommand(step.command)}`)} ${cause}${sharing}`,
      );
    }
  }

  /**
   * Runs `query` on the reference, and reports a violation if the value differs from the one that the suspect returned,
   * or from the one that the restored copy returns. A query can reveal state that neither reflection nor a command's
   * result shows. `index` is the index of the suspect's last command. Nothing is compared if the suspect is behind the
   * reference.
   */
  compareRead(
    suspect: Suspect,
    machine: GuardedMachine,
    index: number,
    query: (stateMachine: never) => unknown,
    value: unknown,
  ): void {
    if (index !== this.#last?.index) return;
    const { ignoredFields, violate } = this.#options;
    const others = [{ machine, suspect }];
    if (this.#copy !== null) others.push({ machine: this.#copy.machine, suspect: COPY });
    const found = findReadDifference({ query, value, ignoredFields }, this.machine.user, others);
    if (found === null) return;
    const { property, who, advice } = found.other.suspect;
    const cause = describeReordering(this.#state, found.other.machine.state()) ?? advice;
    violate(property, `${describeDifference(who, found.difference, this.#where())} ${cause}`);
  }

  /** Compares the state of a member that has applied the whole log with the reference. */
  compareFinal(who: string, state: State): void {
    const found = compareStates(this.#state, state);
    if (found !== null) this.#options.violate('divergence', describeDifference(who, found, 'at the end'));
  }

  checkInvariants(machine: GuardedMachine, where: () => string): void {
    const { invariants, violate } = this.#options;
    for (const [name, holds] of Object.entries(invariants)) {
      const failure = runCheck(() => holds(machine.user as never));
      if (failure !== null)
        violate(
          'invariant',
          `The invariant "${name}" does not hold ${where()}${failure.detail}.`,
          failure.cause,
        );
    }
  }

  /**
   * Runs the invariants on the reference, and checks that they do not change its state. Otherwise, if an invariant
   * sorted the state in place, the change would be blamed on whatever code reads the state next.
   */
  #checkOwnInvariants(): void {
    const { invariants, violate } = this.#options;
    if (Object.keys(invariants).length === 0) return;
    this.checkInvariants(this.machine, () => this.#where());
    const found = compareStates(this.#state, this.machine.state());
    if (found !== null)
      violate(
        'changed-outside-apply',
        `An invariant changed the state ${this.#where()}: ${found.path} was ${found.one}, and is ${found.other}. Make the invariant work on a copy, for example with toSorted(). ${IGNORE_ADVICE}`,
      );
  }

  #where(): string {
    return this.#last === null ? 'in the initial state' : `after ${describeCommand(this.#last)}`;
  }

  #applyInBatch(command: Command): void {
    const batched = this.#batched;
    if (batched === null) return;
    if (batched.waiting.push(command) !== BATCH_LENGTHS[batched.batches % BATCH_LENGTHS.length]) return;
    const { machine } = batched;
    const commands = batched.waiting.splice(0);
    batched.batches++;
    const results = machine.apply(commands, `It does so only in a batch. ${BATCH_ADVICE}`);
    this.compare(BATCHED, { machine, commands, results, before: null, after: machine.state() });
  }

  #applyToCopy(copy: GuardedMachine, before: State, command: Command): void {
    const results = copy.apply([command], COPY_THREW);
    this.compare(COPY, {
      machine: copy,
      commands: [command],
      results,
      before,
      after: copy.state(),
    });
  }

  #restoreCopy(): void {
    const state = this.#state;
    const where = this.#where();
    const { snapshot } = state;
    this.#copy = null;
    if (snapshot === null) return;
    if (typeof snapshot !== 'string') return this.#restoreParts(() => halvesOf(snapshot), state, where, null);
    const { machine, isUsed } = this.#target();
    machine.restore(JSON.parse(snapshot));
    this.#copy = { machine, state: this.#checkRestored(machine, isUsed, state, where) };
  }

  #restoreParts(
    read: () => Uint8Array[] | Promise<Uint8Array[]>,
    state: State,
    where: string,
    next: Command | null,
  ): void {
    const { realWork, violate } = this.#options;
    const { machine, isUsed } = this.#target();
    const restore = async (): Promise<void> => {
      await machine.restore(partsOf(await read()));
      const restored = this.#checkRestored(machine, isUsed, state, where);
      if (next !== null) this.#applyToCopy(machine, restored, next);
      else if (state === this.#state) this.#copy = { machine, state: restored };
    };
    realWork
      .add('snapshot() or restore()', restore)
      .catch((error: unknown) =>
        violate(
          'state-machine',
          `The snapshot taken ${where} could not be restored${whereThrown(error)}: ${messageOf(error)}.`,
          error,
        ),
      );
  }

  #target(): { machine: GuardedMachine; isUsed: boolean } {
    const turn = this.#steps.size % OVERWRITE_EVERY;
    const older = this.#older;
    if (turn === 0 && older !== null) return { machine: older, isUsed: true };
    const machine = new GuardedMachine(this.#options.make, this.#options);
    if (turn === 1) this.#older = machine;
    return { machine, isUsed: false };
  }

  #checkRestored(machine: GuardedMachine, isUsed: boolean, expected: State, where: string): State {
    const state = machine.state();
    const found = compareStates(expected, state);
    if (found === null) {
      this.checkInvariants(machine, () => `once the snapshot taken ${where} is restored`);
      return state;
    }
    const advice = isUsed
      ? 'restore() must replace the whole state: here it ran on a state machine that already had an older state.'
      : `snapshot() must hold all of the state as it is at the call, and restore() must put it back.${found.path.startsWith('stateMachine') ? ` ${IGNORE_ADVICE}` : ''}`;
    this.#options.violate(
      'snapshot',
      `A snapshot does not bring the state back: ${where}, ${found.path} is ${found.one}, but ${found.other} once the snapshot is restored. ${advice}`,
    );
    return state;
  }
}

/**
 * Runs one of the user's checks. Returns null if it holds. Otherwise, `detail` is the end of the sentence that reports
 * the failure.
 */
export function runCheck(check: () => unknown): { detail: string; cause?: unknown } | null {
  try {
    const verdict = check();
    if (!(verdict instanceof Promise)) return verdict === false ? { detail: '' } : null;
    verdict.catch(() => undefined);
    return { detail: ': it returned a promise, but must be synchronous' };
  } catch (cause) {
    return { detail: `${whereThrown(cause).replace(/^ (.+)/, ' ($1)')}: ${messageOf(cause).trim()}`, cause };
  }
}

function describeReordering(original: State, restored: State): string | null {
  const order = findReordering(original.fields, restored.fields, 'stateMachine');
  return order === null
    ? null
    : `The order of iteration changes through a snapshot: ${order.path} had the keys ${order.one}, and has ${order.other} after restore(). Keep that order in the snapshot, or sort before you iterate.`;
}

function describeDifference(who: string, { path, one, other }: Difference, when: string): string {
  return `${who} differs from one that applied every command without a restart: ${when}, ${path} is ${other} instead of ${one}.`;
}

/**
 * Splits a snapshot into two parts, to test that the state machine does not depend on how its snapshot is split into
 * chunks.
 */
function halvesOf(bytes: Uint8Array): Uint8Array[] {
  const half = bytes.length >> 1;
  return half > 0 ? [bytes.slice(0, half), bytes.slice(half)] : [bytes.slice()];
}
