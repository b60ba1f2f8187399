import { join } from 'node:path';

import { Journal } from './disk.ts';
import { ok } from './types.ts';
import type { Json, Methods, Operation, Outcome, Settings } from './types.ts';

const CHECKPOINT_MS = 2000;

type Change = { kind: 'add' | 'remove'; key: string; id: number; value: Json };
/** `messages` are those that were in the queues when the journal had `position` bytes. */
type Checkpoint = { position: number; messages: Change[] };
type Queue = { nextId: number; messages: Map<number, Change> };

/** Durable queues on one node, with a journal and with checkpoints that shorten the recovery. */
export function queue({ dataDir, bug }: Settings): Methods {
  const journal = new Journal<Change>(join(dataDir, 'journal'));
  const checkpointFile = new Journal<Checkpoint>(join(dataDir, 'checkpoint'));
  const queues = new Map<string, Queue>();

  function queueOf(key: string): Queue {
    const found = queues.get(key) ?? { nextId: 1, messages: new Map<number, Change>() };
    queues.set(key, found);
    return found;
  }

  function apply(change: Change): void {
    const target = queueOf(change.key);
    if (change.kind === 'add') target.messages.set(change.id, change);
    else target.messages.delete(change.id);
  }

  function record(change: Change): void {
    journal.write([change]);
    if (bug !== 'sync-only-on-timer') journal.sync();
    apply(change);
  }

  function checkpoint(): void {
    journal.sync();
    const messages = [...queues.values()].flatMap((each) => [...each.messages.values()]);
    checkpointFile.replace([{ position: journal.bytes, messages }]);
  }

  function recover(): void {
    const { position, messages } = checkpointFile.recover()[0] ?? { position: 0, messages: [] };
    if (bug === 'stale-write-position') journal.truncate(position);
    [...messages, ...journal.recover(position)].forEach(apply);
    for (const each of queues.values()) {
      const highest = [...each.messages.keys()].reduce((a, b) => Math.max(a, b), 0);
      each.nextId = (bug === 'next-id-from-count' ? each.messages.size : highest) + 1;
    }
  }

  function invoke({ f, key, value = null }: Operation): Outcome {
    const target = queueOf(key);
    if (f === 'enqueue') {
      record({ kind: 'add', key, id: target.nextId++, value });
      return ok();
    }
    const [oldest] = target.messages.values();
    if (oldest) record({ ...oldest, kind: 'remove' });
    return ok(oldest ? oldest.value : null);
  }

  recover();
  setInterval(checkpoint, CHECKPOINT_MS);
  return { invoke };
}
