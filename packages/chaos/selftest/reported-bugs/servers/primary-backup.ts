import { setTimeout as sleep } from 'node:timers/promises';

import { Condition } from './condition.ts';
import { Journal } from './journal.ts';
import { fail, info, ok, type Answer, type Config, type Handlers, type Operation } from './protocol.ts';
import { Peer } from './rpc.ts';

const GROUP_COMMIT_MS = 10;
const FULL_COPY_LAG = 200;
const BATCH_QUEUE_MS = 50;

type Item = Operation<number>;

interface Batch {
  items: Item[];
  isFullCopy: boolean;
  end: number;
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
  let durable = items.length;
  let replicated = 0;
  let timer: NodeJS.Timeout | undefined;
  const available = (): number => (bug === 'replicated-before-durable' ? items.length : durable);

  function flush(): void {
    timer = undefined;
    journal.append(items.slice(durable));
    durable = items.length;
    changed.notify();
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
    /** The offset also confirms that the backup has stored everything before it. */
    async pull(offset: number): Promise<Batch> {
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
    },
  };
}

function startBackup({ addresses, dataDir, bug }: Config, journal: Journal<Item>): Handlers {
  const primary = new Peer(addresses[0]!, 1800);
  const offsets = bug === 'offset-advanced-early' ? new Journal<number>(dataDir, 'offsets') : undefined;
  const queuesBatches = bug === 'resume-ignores-queued-batch';
  let items = journal.recovered;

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

  async function follow(): Promise<void> {
    let offset = offsets?.recovered.at(-1) ?? items.length;
    let wasStreaming = false;
    for (;;) {
      const batch = await primary.call<Batch>('pull', offset);
      if (batch === undefined) {
        if (wasStreaming && bug === 'replication-not-resumed') return;
        if (wasStreaming && queuesBatches) offset = items.length;
        wasStreaming = false;
        await sleep(100);
        continue;
      }
      wasStreaming = true;
      offset = batch.end;
      if (queuesBatches) setTimeout(store, BATCH_QUEUE_MS, batch);
      else store(batch);
    }
  }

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
