import { existsSync } from 'node:fs';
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
  const hadCheckpoint = existsSync(join(dataDir, 'checkpoint'));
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
    if (bug === 'queue-checkpoint-skips-concurrent-changes') setTimeout(() => save(messages), 20);
    else save(messages);
  }

  function save(messages: Change[]): void {
    const records = [{ position: journal.bytes, messages }];
    if (bug !== 'queue-empty-checkpoint-fatal') return checkpointFile.replace(records);
    checkpointFile.truncate(0);
    checkpointFile.write(records);
  }

  function recover(): void {
    const [stored] = checkpointFile.recover();
    if (bug === 'queue-empty-checkpoint-fatal' && hadCheckpoint && !stored)
      throw new Error('The checkpoint is invalid.');
    const { position, messages } = stored ?? { position: 0, messages: [] };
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
