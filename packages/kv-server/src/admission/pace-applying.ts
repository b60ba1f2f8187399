import type { NodeOptions } from '@seaworthy/core';

/** Short entries that follow each other may differ in their answers by megabytes, so the gate checks this often. */
const MAX_ENTRIES = 4;
/** The gate pauses after each batch that completes this amount of answers, so a tick may exceed it by one batch. */
const MAX_ANSWER_BYTES = 4 * 1_048_576;

/**
 * Returns an `applyGate` that limits the answers which a node builds in one tick of the event loop.
 *
 * A leader admits only a few writes at a time whose answers it expects to be long. A node that replays its log or
 * catches up has all of them at once, and Raft keeps their answers until it has finished a batch. Pausing ends the
 * batch, and lets the garbage be collected.
 */
export function paceApplying(machine: {
  readonly answeredBytes: number;
}): NonNullable<NodeOptions<unknown>['applyGate']> {
  let pausedAt = machine.answeredBytes;
  return (entries) => {
    if (machine.answeredBytes < pausedAt + MAX_ANSWER_BYTES) return Math.min(entries.length, MAX_ENTRIES);
    pausedAt = machine.answeredBytes;
    // Raft resumes in a later tick.
    return Promise.resolve();
  };
}
