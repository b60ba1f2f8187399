import { open } from 'node:fs/promises';

import { z } from 'zod';

const term = z.number().int().nonnegative();
const index = z.number().int().nonnegative();
const nodeName = z.string().nullable();

const raftEvent = z.discriminatedUnion('type', [
  z.looseObject({
    type: z.literal('started'),
    term,
    votedFor: nodeName,
    last: index.default(0),
    snapshot: index.default(0),
  }),
  z.looseObject({ type: z.literal('role'), role: z.string(), term, leader: nodeName }),
  z.looseObject({ type: z.literal('voted'), term, candidate: z.string() }),
  z.looseObject({ type: z.literal('truncated'), term, from: index.default(0) }),
  z.looseObject({ type: z.literal('configuration'), index, configuration: z.looseObject({}) }),
  // The `term` in a snapshot event is the term of the snapshot's last entry, not the node's current term.
  z.looseObject({
    type: z.enum(['snapshot-taken', 'snapshot-sent', 'snapshot-installed', 'stopped', 'failed']),
  }),
]);

const logLine = z.discriminatedUnion('msg', [
  z.looseObject({ msg: z.literal('raft'), node: z.string(), event: raftEvent }),
  z.looseObject({ msg: z.literal('emptied'), node: z.string() }),
]);

/** A logged event that the invariants use; `emptied` marks that the node's data were deleted. */
export type RaftEvent = z.infer<typeof raftEvent> | { readonly type: 'emptied' };

/** Whether the event carries the node's current term. */
export function hasOwnTerm(
  event: RaftEvent,
): event is Extract<RaftEvent, { type: 'started' | 'role' | 'voted' | 'truncated' }> {
  switch (event.type) {
    case 'started':
    case 'role':
    case 'voted':
    case 'truncated':
      return true;
    case 'emptied':
    case 'configuration':
    case 'snapshot-taken':
    case 'snapshot-sent':
    case 'snapshot-installed':
    case 'stopped':
    case 'failed':
      return false;
  }
}

/** The events of one node in the order in which it logged them, across restarts. */
export interface NodeLog {
  readonly node: string;
  readonly events: readonly RaftEvent[];
}

/**
 * Parses a node's log, which consists of JSON lines. Only Raft events are kept. A line that a crash has cut short is
 * skipped.
 */
export function parseNodeLog(node: string, text: string): NodeLog {
  return { node, events: text.split('\n').flatMap((line) => eventsOf(node, line)) };
}

function eventsOf(node: string, line: string): RaftEvent[] {
  if (!/"raft"|"emptied"/.test(line)) return [];
  const { data } = logLine.safeParse(parseJson(line));
  if (data?.node !== node) return [];
  return [data.msg === 'raft' ? data.event : { type: 'emptied' }];
}

/** Reads a node's log from a file. The log is empty if the file does not exist. */
export async function readNodeLog(node: string, path: string): Promise<NodeLog> {
  try {
    const events: RaftEvent[] = [];
    for await (const line of (await open(path)).readLines()) events.push(...eventsOf(node, line));
    return { node, events };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { node, events: [] };
    throw error;
  }
}

/** Skips any text before the JSON, because a container runtime may put a timestamp before each line. */
function parseJson(line: string): unknown {
  const from = line.indexOf('{');
  if (from === -1) return undefined;
  try {
    return JSON.parse(line.slice(from)) as unknown;
  } catch {
    return undefined;
  }
}
