// "Jepsen: RabbitMQ" (2014), https://aphyr.com/posts/315-call-me-maybe-rabbitmq
// The example has two nodes, because with three, the partition handling `autoheal` can hang after a partition. It uses
// only the faults of the group `single`, because RabbitMQ's database, Mnesia, may not start again after power losses.
import { defineTest, workloads } from '@seaworthy/chaos/runner';
import amqp from 'amqplib';

/** @import { Client, SystemDescription, TestDefinition } from '@seaworthy/chaos/runner' */

// Debian's programs on the PATH are wrappers for the system's own broker.
/** @type {(name: string, host: string) => string[]} */
const program = (name, host) => [
  ...['env', 'HOME=.', `RABBITMQ_NODENAME=rabbit@${host}`, 'RABBITMQ_USE_LONGNAME=true', 'RABBITMQ_LOGS=-'],
  ...['RABBITMQ_CONFIG_FILE=rabbitmq.conf', 'RABBITMQ_MNESIA_BASE=data', 'RABBITMQ_LOG_BASE=log'],
  ...['RABBITMQ_ENABLED_PLUGINS_FILE=plugins', 'ERL_FLAGS=+S 1 -setcookie test -kernel net_ticktime 4'],
  `/usr/lib/rabbitmq/bin/${name}`,
];
const MIRRORED = '{"ha-mode": "all", "ha-sync-mode": "automatic"}';
/** @param {string} prefix */
const keysOf = (prefix) => Array.from({ length: 40 }, (_, at) => `${prefix}${at % 2}_${at >> 1}`);

/** @type {(partitionHandling: string) => SystemDescription} */
const system = (partitionHandling) => ({
  name: 'rabbitmq',
  requires: { 'rabbitmq-server': 'apt-get install rabbitmq-server' },
  needsOwnAddress: true,
  ports: { amqp: 5672, epmd: 4369, cluster: 25672 },
  setUp: ({ nodes, write }) =>
    write(
      'rabbitmq.conf',
      `loopback_users = none\n cluster_partition_handling = ${partitionHandling}
      ${nodes.map(({ id, host }) => `cluster_formation.classic_config.nodes.${id} = rabbit@${host}\n`).join('')}`,
    ),
  command: ({ host }) => program('rabbitmq-server', host),
  form: ([node]) => node.run([...program('rabbitmqctl', node.peerHost), 'set_policy', 'ha', '.', MIRRORED]),
});

/** @type {(type: string) => Client} */
const client = (type) => async (node) => {
  const connection = await amqp.connect(`amqp://${node.host}:${node.port}`, { noDelay: true });
  // An error also rejects the operation that it interrupts, so the error events need no handling.
  const channel = (await connection.on('error', () => {}).createConfirmChannel()).on('error', () => {});
  /** @param {string} key */
  const declare = (key) => channel.assertQueue(key, { durable: true, arguments: { 'x-queue-type': type } });
  return {
    // A declaration that fails in a partition deletes the quorum queue that another client has just made.
    setup: () => type === 'quorum' && Promise.all(['queue', 'backlog'].flatMap(keysOf).map(declare)),
    async invoke({ f, key = '', value }) {
      await declare(key);
      if (f === 'enqueue') {
        channel.sendToQueue(key, Buffer.from(String(value)), { persistent: true });
        await channel.waitForConfirms();
        return { type: 'ok' };
      }
      const message = await channel.get(key);
      if (message) channel.ack(message);
      return { type: 'ok', value: message ? String(message.content) : null };
    },
    close: () => connection.close(),
  };
};

const workload = workloads.queue({ delivery: 'at-least-once', keys: 2 });
/** @type {TestDefinition} */
const test = { workload, nemesis: ['single'], rate: 30, timeLimit: 35, tolerates: 0, startTimeoutMs: 90_000 };

/**
 * INVALID: both sides of a partition confirm messages to a mirrored queue. One side drops its messages when it rejoins.
 */
export default defineTest({ ...test, nodes: 2, system: system('autoheal'), client: client('classic') });

/** VALID: a quorum queue confirms a message only once a majority has it. */
export const safe = defineTest({ ...test, system: system('pause_minority'), client: client('quorum') });
