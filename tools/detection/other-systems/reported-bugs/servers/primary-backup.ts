import { setTimeout as sleep } from 'node:timers/promises';

import { Condition } from './condition.ts';
import { Journal } from './journal.ts';
import { fail, info, ok, type Answer, type Config, type Handlers, type Operation } from './protocol.ts';
import { Peer } from './rpc.ts';

const GROUP_COMMIT_MS = 10;
const FULL_COPY_LAG = 200;
const BATCH_QUEUE_MS = 50;
const CHECKPOINT_MS = 10_000;

type Item = Operation<number>;

interface Batch {
  items: Item[];
  isFullCopy: boolean;
  end: number;
}

interface SessionPull {
  backup: number;
  offset: number;
  /** Whether the backup has had no answer since it started. */
  isFirst: boolean;
}

const read = (items: readonly Item[], key: string): Answer =>
  ok(items.filter((item) => item.key === key).map(({ value }) => value));

function startPrimary({ dataDir, bug }: Config, journal: Journal<Item>): Handlers {
  const items = journal.recovered;
  const confirmations =
    bug === 'unconfirmed-tail-truncated' ? new Journal<number>(dataDir, 'confirmations') : undefined;
  if (confirmations) {
    items.splice(confirmations.recovered.at(-1) ?? 0);
    journal.replace(items);
  }
  const changed = new Condition();
  const sent = new Map<number, number>();
  let durable = items.length;
  let isAnnounced = bug !== 'backlog-waits-for-write';
  let replicated = 0;
  let timer: NodeJS.Timeout | undefined;
  const available = (): number => {
    if (!isAnnounced) return 0;
    return bug === 'replicated-before-durable' ? items.length : durable;
  };

  function flush(): void {
    timer = undefined;
    journal.append(items.slice(durable));
    durable = items.length;
    isAnnounced = true;
    changed.notify();
  }

  /** The offset also confirms that the backup has stored everything before it. */
  async function pull(offset: number): Promise<Batch> {
    if (offset > replicated) confirmations?.append([offset]);
    replicated = Math.max(replicated, offset);
    changed.notify();
    await changed.until(() => available() > offset, 300);
    const end = Math.max(offset, available());
    if (end - offset < FULL_COPY_LAG) return { items: items.slice(offset, end), isFullCopy: false, end };
    if (bug === 'backlog-gap-ignored')
      return { items: items.slice(end - FULL_COPY_LAG, end), isFullCopy: false, end };
    // A full copy is expensive, so it should include the open group commit.
    await changed.until(() => durable === items.length, 300);
    return {
      items: items.slice(0, available()),
      isFullCopy: true,
      end: bug === 'full-copy-offset-stale' ? end : available(),
    };
  }

  /** Sends a backup no further records until it has confirmed all that were sent to it. */
  async function pullInSession({ backup, offset, isFirst }: SessionPull): Promise<Batch> {
    if (!isFirst && offset < (sent.get(backup) ?? 0)) {
      // The empty batch is the heartbeat that an idle stream also gets.
      await sleep(300);
      return { items: [], isFullCopy: false, end: offset };
    }
    const batch = await pull(offset);
    sent.set(backup, batch.end);
    return batch;
  }

  return {
    async invoke(item: Item): Promise<Answer> {
      if (item.f === 'read') return read(items.slice(0, Math.min(durable, replicated)), item.key);
      items.push(item);
      timer ??= setTimeout(flush, GROUP_COMMIT_MS);
      changed.notify();
      if (await changed.until(() => items.lastIndexOf(item) < Math.min(durable, replicated))) return ok();
      if (bug !== 'rollback-after-timeout') return info('no backup confirmed');
      items.splice(items.lastIndexOf(item), 1);
      journal.replace(items);
      durable = items.length;
      return fail('rolled back');
    },
    pull,
    pullInSession,
  };
}

function startBackup({ index, addresses, dataDir, bug }: Config, journal: Journal<Item>): Handlers {
  const primary = new Peer(addresses[0]!, 1800);
  const offsets = bug === 'offset-advanced-early' ? new Journal<number>(dataDir, 'offsets') : undefined;
  const queuesBatches = bug === 'resume-ignores-queued-batch';
  let items = journal.recovered;
  let offset = offsets?.recovered.at(-1) ?? items.length;

  function store(batch: Batch): void {
    if (batch.items.length > 0) offsets?.append([batch.end]);
    if (batch.isFullCopy) {
      if (bug === 'full-copy-appended') journal.append(batch.items);
      else journal.replace(batch.items);
      items = batch.items;
    } else {
      journal.append(batch.items);
      items.push(...batch.items);
    }
    if (items.length !== batch.end) throw new Error('the replication offsets differ');
  }

  /** Saves the offset periodically and at a graceful shutdown, and returns the one saved last. */
  function startCheckpoints(): number {
    const checkpoints = new Journal<number>(dataDir, 'checkpoints');
    const save = (): void => checkpoints.append([offset]);
    setInterval(save, CHECKPOINT_MS);
    process.once('SIGTERM', () => {
      save();
      process.kill(process.pid, 'SIGTERM');
    });
    return checkpoints.recovered.at(-1) ?? 0;
  }

  function pull(isFirst: boolean): Promise<Batch | undefined> {
    if (bug !== 'lost-batch-never-resent') return primary.call<Batch>('pull', offset);
    const request: SessionPull = { backup: index, offset, isFirst };
    return primary.call<Batch>('pullInSession', request);
  }

  async function follow(): Promise<void> {
    let isFirst = true;
    let wasStreaming = false;
    for (;;) {
      const batch = await pull(isFirst);
      if (batch === undefined) {
        if (wasStreaming && bug === 'replication-not-resumed') return;
        if (wasStreaming && queuesBatches) offset = items.length;
        wasStreaming = false;
        await sleep(100);
        continue;
      }
      wasStreaming = true;
      isFirst = false;
      offset = batch.end;
      if (queuesBatches) setTimeout(store, BATCH_QUEUE_MS, batch);
      else store(batch);
    }
  }

  if (bug === 'checkpoint-behind-data') offset = startCheckpoints();
  void follow();
  return {
    invoke: (item: Item) => (item.f === 'read' ? read(items, item.key) : primary.forward('invoke', item)),
  };
}

/** Logs with a fixed primary, which waits for one backup. Reads are local and may be stale. */
export function startPrimaryBackup(config: Config): Handlers {
  const journal = new Journal<Item>(config.dataDir, 'log');
  return config.index === 0 ? startPrimary(config, journal) : startBackup(config, journal);
}
