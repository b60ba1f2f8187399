import type { Entry } from '@seaworthy/core';
import type { AnyStateMachine, ApplyContext, BinaryStateMachine, JsonStateMachine } from '@seaworthy/replica';
import { whyNotJson } from '@seaworthy/replica/internal';

import { messageOf } from '../../../errors.ts';
import type { Guards } from '../guards/guards.ts';
import { whereThrown } from '../guards/user-line.ts';
import { hasParts, type RealWork } from '../real-work.ts';
import { findDifference, show, toTree, type Difference, type ValueTree } from './value-tree.ts';

/** Reports a violation. `cause` is the error that revealed it. */
export type Violate = (property: string, message: string, cause?: unknown) => void;

export interface MachineContext {
  readonly guards: Guards;
  readonly realWork: RealWork;
  readonly ignoredFields: ReadonlySet<string>;
  readonly violate: Violate;
}

export type BinaryCommand = Entry & ApplyContext;

/** A command of the log. A JSON command is kept as text, so that no two state machines share an object. */
export type Command =
  BinaryCommand | { readonly index: number; readonly json: string; readonly context: ApplyContext };

/** Everything that can be observed about a state machine at one moment. */
export interface State {
  readonly fields: ValueTree;
  /** JSON text or bytes; null for a snapshot that comes in parts. */
  readonly snapshot: string | Uint8Array | null;
  readonly digest: ValueTree;
}

export const FILES_ADVICE =
  'A simulation has many state machines at once. If they keep files, each call of stateMachine must choose a new folder.';
const APPLY_ADVICE =
  'An exception stops every member, and does so again after each restart. Return a refusal as the result instead.';

/**
 * Wraps a user's state machine, JSON or binary. Its methods run under the guards, and any error that they throw is
 * reported.
 */
export class GuardedMachine {
  readonly user: AnyStateMachine;
  readonly isBinary: boolean;
  readonly takesBatches: boolean;
  readonly #context: MachineContext;
  readonly #hasParts: boolean;

  constructor(make: () => AnyStateMachine, context: MachineContext) {
    this.#context = context;
    this.user = this.#call('constructor', make, undefined, ` ${FILES_ADVICE}`);
    const snapshot = this.snapshot();
    this.#hasParts = hasParts(snapshot);
    this.isBinary = this.#hasParts || snapshot instanceof Uint8Array;
    this.takesBatches = this.isBinary && (this.user as BinaryStateMachine).takesBatches === true;
  }

  /** One result for each command. `advice` is added to the violation's message if `apply` throws. */
  apply(commands: readonly Command[], advice = APPLY_ADVICE): readonly unknown[] {
    const [first] = commands as [Command];
    const run = (): unknown =>
      'json' in first
        ? (this.user as JsonStateMachine).apply(JSON.parse(first.json), { ...first.context })
        : (this.user as BinaryStateMachine).apply((commands as readonly BinaryCommand[]).map(copyOf));
    const which = (): string =>
      commands.length === 1
        ? ` for ${describeCommand(first)}`
        : ` for a batch of ${commands.length} that begins with ${describeCommand(first)}`;
    const returned = this.#call('apply()', run, which, ` ${advice}`);
    this.#refusePromise('apply()', returned);
    const results: unknown = this.isBinary ? returned : [returned];
    if (!Array.isArray(results) || results.length !== commands.length)
      return this.#fail('apply() must return an array with one result for each command.');
    // Check the results here. The replica would report `invalid_result`, but a service that converts every error into a
    // status would hide that.
    for (const [at, result] of results.entries()) {
      const why = result === undefined || result instanceof Uint8Array ? null : whyNotJson(result, 'result');
      if (why !== null)
        this.#fail(`apply() gave no usable result for ${describeCommand(commands[at] as Command)}: ${why}.`);
    }
    return results;
  }

  snapshot(): unknown {
    const snapshot = this.#call('snapshot()', () => this.user.snapshot());
    this.#refusePromise('snapshot()', snapshot);
    return snapshot;
  }

  /** Takes a JSON value, or for a binary state machine the parts of its snapshot. */
  restore(snapshot: unknown): unknown {
    const run = (): unknown => (this.user as JsonStateMachine).restore(snapshot);
    const returned = this.#call('restore()', this.isBinary ? () => this.#context.guards.exempt(run) : run);
    if (!this.isBinary) this.#refusePromise('restore()', returned);
    return returned;
  }

  digest(): ReturnType<NonNullable<AnyStateMachine['digest']>> | undefined {
    return this.#call('digest()', () => this.user.digest?.());
  }

  state(): State {
    const snapshot = this.#hasParts ? null : this.snapshot();
    const why = this.isBinary ? null : this.#call('snapshot()', () => whyNotJson(snapshot, 'snapshot()'));
    if (why !== null) this.#fail(`snapshot cannot be stored: ${why}.`);
    return {
      snapshot: this.isBinary
        ? snapshot === null
          ? null
          : Uint8Array.from(snapshot as Uint8Array)
        : JSON.stringify(snapshot),
      digest: toTree(this.digest()),
      fields: toTree(this.user, this.#context.ignoredFields),
    };
  }

  #call<Value>(method: string, run: () => Value, detail = (): string => '', advice = ''): Value {
    try {
      return this.#context.guards.inMachine(method, run);
    } catch (error) {
      const message = `The state machine's ${method} threw${whereThrown(error)}${detail()}: ${messageOf(error)}.${advice}`;
      this.#context.violate('state-machine', message, error);
      throw error;
    }
  }

  #refusePromise(method: string, returned: unknown): void {
    if (!(returned instanceof Promise)) return;
    returned.catch(() => undefined);
    this.#fail(`${method} returned a promise; it must be synchronous.`);
  }

  #fail(mistake: string): never {
    const message = `The state machine's ${mistake}`;
    this.#context.violate('state-machine', message);
    throw new TypeError(message);
  }
}

/**
 * Finds the first difference between two states. It compares the fields, then the JSON snapshot, and then the digest.
 * The bytes of a binary snapshot are not compared, because the output of `v8.serialize` or SQLite depends on how the
 * state was reached. If there is a digest, it is compared instead of the JSON snapshot, which may contain such bytes
 * too. A running cluster does the same.
 */
export function compareStates(one: State, other: State): Difference | null {
  const treeOf = ({ snapshot }: State): ValueTree =>
    typeof snapshot === 'string' ? toTree(JSON.parse(snapshot)) : null;
  return (
    findDifference(one.fields, other.fields, 'stateMachine') ??
    (one.snapshot === other.snapshot || one.digest !== undefined
      ? null
      : findDifference(treeOf(one), treeOf(other), 'snapshot()')) ??
    findDifference(one.digest, other.digest, 'digest()')
  );
}

/** A state machine may keep and modify its arguments, so each state machine gets its own copy. */
function copyOf(command: BinaryCommand): BinaryCommand {
  return { ...command, data: Buffer.from(command.data) };
}

export function describeCommand(command: Command): string {
  return `the command ${show(toTree('json' in command ? JSON.parse(command.json) : command.data))} at index ${command.index}`;
}
