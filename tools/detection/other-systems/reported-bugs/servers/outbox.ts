import { setTimeout as sleep } from 'node:timers/promises';

import { Condition } from './condition.ts';
import { Journal } from './journal.ts';
import { ok, type Answer, type Config, type Handlers, type Operation } from './protocol.ts';
import { Peer } from './rpc.ts';

const COMPACTION_MESSAGES = 50;
const OUTBOX_CAPACITY = 50;

interface Message {
  sender: number;
  sequence: number;
  key: string;
  value: number;
}

type BrokerRecord = Message | { dequeued: string };

function startBroker({ dataDir, bug }: Config): Handlers {
  const journal = new Journal<BrokerRecord>(dataDir, 'queues', {
    rejectTornRecord: bug === 'torn-record-fatal',
  });
  const queues = new Map<string, number[]>();
  const received = new Map<number, number>();
  const unsaved: BrokerRecord[] = [];
  const sequences =
    bug === 'marked-received-before-stored' ? new Journal<[number, number]>(dataDir, 'sequences') : undefined;

  function apply(record: BrokerRecord): void {
    if ('dequeued' in record) queues.get(record.dequeued)?.shift();
    else {
      queues.set(record.key, [...(queues.get(record.key) ?? []), record.value]);
      received.set(record.sender, record.sequence);
    }
  }

  function store(records: BrokerRecord[]): void {
    if (bug === 'saved-only-at-shutdown') unsaved.push(...records);
    else journal.append(records);
    records.forEach(apply);
  }

  journal.recovered.forEach(apply);
  for (const [sender, sequence] of sequences?.recovered ?? []) received.set(sender, sequence);
  const unrouted = new Set(bug === 'routes-not-restored' ? queues.keys() : []);
  const hasRoute = ({ key }: Message): boolean => !unrouted.has(key);
  if (bug === 'deduplication-in-memory') received.clear();
  if (bug === 'saved-only-at-shutdown')
    process.once('SIGTERM', () => {
      journal.append(unsaved);
      process.kill(process.pid, 'SIGTERM');
    });

  return {
    deliver(messages: Message[]): boolean {
      const fresh = messages.filter(({ sender, sequence }) => sequence > (received.get(sender) ?? 0));
      sequences?.append(fresh.map(({ sender, sequence }) => [sender, sequence]));
      if (bug !== 'batch-dropped-as-duplicate' || fresh[0] === messages[0]) store(fresh.filter(hasRoute));
      return true;
    },
    invoke({ f, key, value }: Operation<number>): Answer {
      if (f === 'enqueue') {
        store([{ sender: 0, sequence: 0, key, value }].filter(hasRoute));
        return ok();
      }
      const head = queues.get(key)?.[0];
      if (head === undefined) return ok(null);
      if (bug === 'removal-not-persisted') apply({ dequeued: key });
      else store([{ dequeued: key }]);
      return ok(head);
    },
  };
}

function startSender({ index, addresses, dataDir, bug }: Config): Handlers {
  // A number records that all messages up to this sequence number are delivered.
  const journal = new Journal<Message | number>(dataDir, 'outbox', {
    skipReplaceSync: bug === 'sequence-reset-by-empty-file',
  });
  const broker = new Peer(addresses[0]!, 1800);
  const changed = new Condition();
  let pending: Message[] = [];
  let sequence = 0;

  function apply(record: Message | number): void {
    if (typeof record === 'number') pending = pending.filter((message) => message.sequence > record);
    else pending.push(record);
    sequence = Math.max(sequence, typeof record === 'number' ? record : record.sequence);
  }

  async function relay(): Promise<void> {
    let compacted = 0;
    for (;;) {
      if (!(await changed.until(() => pending.length > 0))) continue;
      const last = sequence;
      const batch = [...pending];
      if (bug === 'removed-before-confirmation') apply(last);
      if (!(await broker.call<boolean>('deliver', batch))) {
        await sleep(100);
        continue;
      }
      apply(last);
      if (pending.length === 0 && last - compacted >= COMPACTION_MESSAGES) {
        journal.replace([last]);
        compacted = last;
      } else journal.append([last]);
    }
  }

  journal.recovered.forEach(apply);
  if (bug === 'sequence-not-restored' && pending.length === 0) sequence = 0;
  void relay();

  return {
    async invoke(operation: Operation<number>): Promise<Answer> {
      if (operation.f === 'dequeue') return await broker.forward('invoke', operation);
      if (bug === 'full-outbox-acknowledges' && pending.length >= OUTBOX_CAPACITY) return ok();
      const message = { sender: index, sequence: sequence + 1, key: operation.key, value: operation.value };
      journal.append([message]);
      apply(message);
      changed.notify();
      return ok();
    },
  };
}

/** Exactly-once queues on the first node. The others accept messages into a durable outbox and relay them. */
export function startOutbox(config: Config): Handlers {
  return config.index === 0 ? startBroker(config) : startSender(config);
}
