import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { freePorts, until } from '@seaworthy/test-support';
import { spawnProgram, stop } from '@seaworthy/test-support/servers';

const run = promisify(execFile);
const NODES = 3;
const BUCKET = 'bench';
const START_MS = 60_000;

/** NATS JetStream's key-value store as a store to compare with, or the reason why it is `skipped`. */
export async function findNats(program) {
  const printed = await run(program ?? 'nats-server', ['--version']).catch(() => undefined);
  const [version, major, minor] = /(\d+)\.(\d+)\.\d+/.exec(printed?.stdout ?? '') ?? [];
  if (version === undefined && program !== undefined) throw new Error(`--nats: ${program} cannot be run`);
  if (version === undefined)
    return { skipped: 'NATS is skipped: it is not installed (apt-get install nats-server)' };
  const label = `NATS ${version}`;
  if (Number(major) === 2 && Number(minor) < 10)
    return { skipped: `${label} is skipped: it cannot sync every write; name 2.10 or later with --nats` };
  return {
    name: 'nats',
    label,
    compared:
      'three replicas with sync_interval: always, which is not its default; ' +
      'every get is a direct get, which any replica answers and which may be stale',
    start: (directory) => startNats(directory, program ?? 'nats-server', label),
  };
}

/** The load goes straight to the leader of the bucket's stream. */
async function startNats(directory, program, label) {
  const ports = await freePorts(2 * NODES);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const names = Array.from({ length: NODES }, (_, at) => `nats-${at + 1}`);
  const routes = addresses.slice(NODES).map((address) => `nats://${address}`);
  const processes = [];
  try {
    for (const [at, name] of names.entries()) {
      const file = join(directory, `${name}.conf`);
      const settings = {
        server_name: name,
        listen: addresses[at],
        jetstream: { store_dir: join(directory, name), sync_interval: 'always' },
        cluster: { name: 'bench', listen: addresses[NODES + at], routes },
      };
      await writeFile(file, JSON.stringify(settings, null, 2));
      processes.push(spawnProgram(program, ['--config', file]));
    }
    const leader = await until('NATS to create a bucket', () => createBucket(addresses[0]), {
      retryOnError: true,
      intervalMs: 200,
      timeoutMs: START_MS,
    });
    return {
      name: 'nats',
      label,
      processes,
      target: { system: 'nats', server: addresses[names.indexOf(leader)], bucket: BUCKET },
      stop: (signal) => stop(processes, signal),
    };
  } catch (error) {
    await stop(processes);
    throw error;
  }
}

/** Returns the name of the bucket's leader, if it has one. */
async function createBucket(server) {
  const { connect } = await import('nats');
  const connection = await connect({ servers: server, reconnect: false });
  try {
    const bucket = await connection.jetstream({ timeout: 1000 }).views.kv(BUCKET, { replicas: NODES });
    return (await bucket.status()).streamInfo.cluster.leader || undefined;
  } finally {
    await connection.close();
  }
}
