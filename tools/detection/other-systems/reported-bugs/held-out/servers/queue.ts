import fs from 'node:fs';
import { join } from 'node:path';
import { Journal } from './journal.ts';
import type { Methods, Operation, Outcome, Settings } from './types.ts';

type Change =
  { kind: 'add'; key: string; id: number; value: unknown } | { kind: 'remove'; key: string; id: number };
type Queue = { nextId: number; messages: Map<number, unknown> };

/** Throws if the lock file exists. Only a graceful shutdown removes it. */
function lockDirectory(dataDir: string): void {
  const path = join(dataDir, 'lock');
  fs.writeFileSync(path, '', { flag: 'wx' });
  process.once('SIGTERM', () => {
    fs.rmSync(path);
    process.kill(process.pid, 'SIGTERM');
  });
}

export function queue(settings: Settings): Methods {
  const journal = new Journal<Change>(settings);
  const queues = new Map<string, Queue>();

  function queueOf(key: string): Queue {
    const found = queues.get(key) ?? { nextId: 0, messages: new Map<number, unknown>() };
    queues.set(key, found);
    return found;
  }

  function apply(change: Change): void {
    const target = queueOf(change.key);
    if (change.kind === 'remove') {
      target.messages.delete(change.id);
    } else {
      target.messages.set(change.id, change.value);
      target.nextId = Math.max(target.nextId, change.id + 1);
    }
  }

  function store(change: Change): void {
    apply(change);
    journal.append(change);
    journal.compactIfLong(() =>
      [...queues].flatMap(([key, { messages }]) =>
        [...messages].map(([id, value]): Change => ({ kind: 'add', key, id, value })),
      ),
    );
  }

  function decide({ f, key, value }: Operation): Outcome {
    const { nextId, messages } = queueOf(key);
    if (f === 'enqueue') {
      store({ kind: 'add', key, id: nextId, value });
      return { type: 'ok' };
    }
    const [oldest] = messages;
    if (oldest) store({ kind: 'remove', key, id: oldest[0] });
    return { type: 'ok', value: oldest ? oldest[1] : null };
  }

  async function invoke(op: Operation): Promise<Outcome> {
    const outcome = decide(op);
    await journal.durable();
    return outcome;
  }

  if (settings.bug === 'queue-stale-lock-file') lockDirectory(settings.dataDir);
  journal.replay(apply);
  if (settings.bug === 'queue-next-id-from-count') {
    for (const restored of queues.values()) restored.nextId = restored.messages.size;
  }
  return { invoke };
}
