import type { Message } from '@seaworthy/core';

import { encodeTime } from '../../machine/entries/housekeeping.ts';
import { NEWEST_LEVEL } from '../../machine/entries/level.ts';
import type { KvNode } from '../kv-node.ts';
import type { KvServiceOptions } from '../service-options.ts';
import { FeatureLevelMonitor } from './feature-level-monitor.ts';
import { LogTimeTicker } from './log-time-ticker.ts';
import { LogTime } from './log-time.ts';
import { withLogTime } from './stamp-forwarded.ts';

/**
 * The tasks that a server performs only while it is the leader. It advances the log time, and replicates its settings
 * and the feature level.
 */
export class LeaderTasks {
  readonly #options: KvServiceOptions;
  readonly #logTime: LogTime;
  readonly #ticker: LogTimeTicker;
  readonly #featureLevel: FeatureLevelMonitor;
  #isRunning = false;

  /** `write` proposes a command, and calls `done` when it is applied or refused. */
  constructor(options: KvServiceOptions, write: (command: Uint8Array, done: () => void) => void) {
    this.#options = options;
    this.#logTime = new LogTime(options.clock);
    this.#featureLevel = new FeatureLevelMonitor({ memberLevel: () => NEWEST_LEVEL, ...options });
    this.#ticker = new LogTimeTicker({
      clock: options.clock,
      stateMachine: options.stateMachine,
      now: () => this.stamp(),
      writeTime: (done) => write(encodeTime(), done),
    });
  }

  /** Whether a previous leader's settings may still be in force. */
  get isPending(): boolean {
    return this.#featureLevel.isPending;
  }

  /** Whether this node leads, and has applied the entries of its predecessors. */
  get isSettled(): boolean {
    return this.#isRunning && !this.isPending;
  }

  /** The log time for an entry proposed now. */
  stamp(): number {
    return this.#logTime.stamp(this.#options.stateMachine.logTime);
  }

  /**
   * Stamps the log time on the writes that a follower forwards, just before Raft receives them. Otherwise their tokens,
   * sessions and leases would be judged by the time of the leader's last own entry, which may be long ago.
   */
  readonly stampForwarded = (message: Message): Message => {
    if (message.type !== 'propose-request' || !this.#isRunning) return message;
    const time = this.stamp();
    return { ...message, commands: message.commands.map((entry) => withLogTime(entry, time)) };
  };

  /** Call when this node becomes leader. */
  start(node: KvNode): void {
    this.#isRunning = true;
    this.#logTime.begin(this.#options.stateMachine.logTime);
    this.#ticker.start();
    this.#featureLevel.start(node);
  }

  stop(): void {
    this.#isRunning = false;
    this.#ticker.stop();
    this.#featureLevel.stop();
  }
}
