import { decodeTrace, TRACE_BYTES, type TraceContext } from '@seaworthy/client/wire';

import { isBatch } from './batch.ts';

/**
 * The first byte of a tracing command, which changes nothing and gets no reply. The command comes first in a batch and
 * carries the trace contexts of the batch's other commands, so that every node can record spans for them. It is
 * available from feature level 3 on.
 */
const TRACES_OPERATION = 0xf4;
/** The offset of a batch's first command. */
const FIRST_COMMAND = 5;

export function encodeTraces(contexts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([Uint8Array.of(TRACES_OPERATION), ...contexts]);
}

/** Whether the command that begins at `start` is a tracing command, which carries only trace contexts. */
export function isTraces(entry: Uint8Array, start: number): boolean {
  return entry[start] === TRACES_OPERATION;
}

/** The trace contexts of an entry's traced commands. */
export function tracesIn(entry: Uint8Array): readonly TraceContext[] {
  if (!isBatch(entry) || !isTraces(entry, FIRST_COMMAND)) return [];
  const length = new DataView(entry.buffer, entry.byteOffset).getUint32(1, true);
  const contexts: TraceContext[] = [];
  for (let at = FIRST_COMMAND + 1; at + TRACE_BYTES <= FIRST_COMMAND + length; at += TRACE_BYTES)
    contexts.push(decodeTrace(entry, at));
  return contexts;
}
