import type { ReportedBug } from '../reported-bug.ts';

export const OUTBOX_BUGS: readonly ReportedBug[] = [
  {
    id: 'deduplication-in-memory',
    server: 'outbox',
    what: 'The state for detecting duplicates does not survive a restart.',
    trigger:
      'The broker stores a delivery and restarts before the sender has recorded the confirmation, so the retry is enqueued too.',
    source: 'https://github.com/JKHeadley/instar/pull/987',
  },
  {
    id: 'sequence-reset-by-empty-file',
    server: 'outbox',
    what: 'The new file of a drained outbox is not synced, and an empty file resets the sequence number.',
    trigger:
      'A sender loses power between a compaction and its next append. The broker drops its next messages as duplicates.',
    source: 'https://github.com/nats-io/nats-server/pull/6882',
  },
  {
    id: 'removal-not-persisted',
    server: 'outbox',
    what: 'A removal changes only the memory: of a queue in the report, and of a message here.',
    trigger: 'The broker restarts after a dequeue and delivers the message again.',
    source: 'https://github.com/cloudamqp/lavinmq/issues/209',
  },
  {
    id: 'saved-only-at-shutdown',
    server: 'outbox',
    what: 'The broker keeps messages in memory and saves them only at a graceful shutdown.',
    trigger: 'The broker is killed while a queue has messages.',
    source: 'https://github.com/nsqio/nsq/issues/755',
  },
  {
    id: 'torn-record-fatal',
    server: 'outbox',
    what: 'An incomplete last record prevents the broker from starting.',
    trigger: 'The broker loses power during an append, and part of the record survives.',
    source: 'https://github.com/amelielabs/amelie/issues/58',
  },
  {
    id: 'batch-dropped-as-duplicate',
    server: 'outbox',
    what: 'The broker drops a whole batch if its first message is a duplicate.',
    trigger:
      'The broker stores a delivery but the confirmation is lost or late, and the sender accepts more messages before it retries.',
    source: 'https://github.com/apache/pulsar/issues/6273',
  },
  {
    id: 'removed-before-confirmation',
    server: 'outbox',
    what: 'A sender takes messages out of its queue when it sends them, and does not put them back after a failure.',
    trigger:
      'A delivery fails because the broker is down or cut off, and a later one succeeds before the sender restarts.',
    source: 'https://github.com/PostHog/posthog-js-lite/pull/177',
  },
  {
    id: 'marked-received-before-stored',
    server: 'outbox',
    what: 'The broker records a sequence number before it has stored the message: in memory in the report, and on disk here.',
    trigger:
      'The broker is killed or loses power between the two writes, and drops the retry of that delivery as a duplicate.',
    source: 'https://github.com/apache/pulsar/issues/5218',
  },
  {
    id: 'routes-not-restored',
    server: 'outbox',
    what: 'After a restart the broker has no routes to its recovered queues, and confirms and drops messages for them.',
    trigger: 'The broker restarts, and a message is enqueued for a queue that existed before.',
    source: 'https://github.com/wso2-attic/ballerina-message-broker/issues/364',
  },
  {
    id: 'sequence-not-restored',
    server: 'outbox',
    what: 'A restarted sender numbers its messages from 1 again. Here undelivered messages still restore the number.',
    trigger:
      'A sender restarts with a drained outbox. The broker confirms its next messages and drops them as duplicates.',
    source: 'https://github.com/pathosDev/actor-ts/issues/726',
  },
  {
    id: 'full-outbox-acknowledges',
    server: 'outbox',
    what: 'A message that does not fit into the full outbox is discarded and still acknowledged.',
    trigger: 'The broker is down, paused or cut off while one sender takes more than 50 messages.',
    source: 'https://github.com/loopyard/loopyard/issues/78',
  },
];
