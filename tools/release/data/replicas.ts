// The program that wrote the data in the replica archives. Like a user's program, it must keep working without changes.
import { join } from 'node:path';

import { startReplica, type Replica } from '@seaworthy/replica';

import { peerAddresses } from './peer-addresses.ts';

const FIRST_PEER_PORT = 9781;
const SETTINGS = { snapshotEveryEntries: 100, keepEntries: 10, segmentBytes: 65_536 };
export const DEADLINE = { timeoutMs: 60_000 };

export interface ReplicaContents {
  readonly lines: readonly unknown[];
  /** The session that proposed the lines, with sequence numbers from 1. */
  readonly session: number;
}

class LineList {
  lines: unknown[] = [];

  apply(line: unknown): number {
    return this.lines.push(line);
  }

  snapshot(): { lines: unknown[] } {
    return { lines: [...this.lines] };
  }

  restore({ lines }: { lines: unknown[] }): void {
    this.lines = lines;
  }
}

/** Runs three replicas on the directories in `folder` until `use` has ended. */
export async function withReplicas<Result>(
  folder: string,
  use: (first: Replica<LineList>, all: readonly Replica<LineList>[]) => Promise<Result>,
): Promise<Result> {
  const cluster = await peerAddresses(['a', 'b', 'c'], FIRST_PEER_PORT);
  const start = (id: string): Promise<Replica<LineList>> =>
    startReplica({ id, cluster, dataDirectory: join(folder, id), stateMachine: new LineList(), ...SETTINGS });
  const starts = [start('a'), start('b'), start('c')] as const;
  try {
    const replicas = await Promise.all(starts);
    return await use(replicas[0], replicas);
  } finally {
    await Promise.allSettled(starts.map(async (started) => (await started).stop()));
  }
}

/** Leaves snapshots, a log after them and an open session in `folder`. */
export function recordReplicas(folder: string): Promise<ReplicaContents> {
  return withReplicas(folder, async (first, all) => {
    const session = await first.openSession(DEADLINE);
    const lines = Array.from({ length: 250 }, (_, number) => ({ number, text: `строка ${number}` }));
    let sequence = 0;
    for (const line of lines) await first.propose(line, { session, sequence: ++sequence, ...DEADLINE });
    // A read waits until its replica has applied all lines.
    for (const replica of all) await replica.read(() => null, DEADLINE);
    return { lines, session };
  });
}
