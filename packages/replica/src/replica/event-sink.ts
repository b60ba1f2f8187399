import { messageOf } from '../errors.ts';
import { isPromise } from '../machine/check-machine.ts';
import type { ReplicaEvent } from './types.ts';

/** Warnings that every cluster has while members start or restart. */
const ROUTINE: ReadonlySet<string> = new Set([
  'waiting',
  'unreachable',
  'timeout',
  'busy',
  'superseded',
  'aborted',
  'refused',
  'unknown_node',
  'closed',
  'weak_lock',
]);

/** Passes events to the user's listener. If there is no listener, important events become process warnings. */
export class EventSink {
  readonly #id: string;
  readonly #listener: ((event: ReplicaEvent) => unknown) | undefined;
  /** Problems that repeat are reported once for each code. */
  readonly #reported = new Set<string>();
  #held: ReplicaEvent[] | null = null;

  constructor(id: string, listener: ((event: ReplicaEvent) => void) | undefined) {
    this.#id = id;
    this.#listener = listener;
  }

  /** Buffers all events from now until {@link release}. */
  hold(): void {
    this.#held = [];
  }

  release(): void {
    // A listener may cause further events, which must follow the earlier ones.
    for (const event of this.#held ?? []) this.#deliver(event);
    this.#held = null;
  }

  /** Never throws, because it is called from within the node's steps. */
  readonly emit = (event: ReplicaEvent): void => {
    if (this.#held === null) this.#deliver(event);
    else this.#held.push(event);
  };

  #deliver(event: ReplicaEvent): void {
    if (this.#listener === undefined) return this.#warnOf(event);
    try {
      const returned = this.#listener(event);
      // Some events reach all members at once, so an unhandled rejection would end all their processes.
      if (isPromise(returned)) returned.then(undefined, (error) => this.#onListenerError(event, error));
    } catch (error) {
      this.#onListenerError(event, error);
    }
  }

  #onListenerError(event: ReplicaEvent, error: unknown): void {
    this.#warnOnce('listener_failed', `onEvent threw: ${messageOf(error)}`);
    this.#warnOf(event);
  }

  #warnOf(event: ReplicaEvent): void {
    if (event.type === 'failed') this.#warn('failed', `has stopped: ${event.error.message}`);
    else if (event.type === 'diverged') this.#warn('diverged', event.message);
    else if (event.type === 'snapshot-postponed')
      this.#warnOnce('snapshot_postponed', `takes no snapshot, and its log grows: ${event.error.message}`);
    else if (event.type === 'warning' && !ROUTINE.has(event.code)) this.#warnOnce(event.code, event.message);
  }

  #warnOnce(code: string, message: string): void {
    if (!this.#reported.has(code)) this.#warn(code, message);
    this.#reported.add(code);
  }

  #warn(code: string, message: string): void {
    process.emitWarning(`replica ${this.#id}: ${message}`, { type: 'SeaworthyWarning', code });
  }
}
