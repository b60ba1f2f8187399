import { PREFIX, TTL_MS, VALUE } from '../data.mjs';
import { addUsers, grantAll, putAll, untilStatus } from '../fill.mjs';

const KEYS = { size: 100_000, fill: putAll };
const LEASES = { size: 10_000, fill: (server, size) => grantAll(server, size, TTL_MS) };
const USERS = { size: 1000, fill: ({ http }, users) => addUsers({ http, sizes: { users } }) };
const LACKING_ENTRIES = 10;

const digest = ({ http }) => http.get('/v1/status', { hash: true });

export const WHOLE_STATE = [
  snapshot('snapshot of keys', KEYS),
  snapshot('snapshot of leases', LEASES),
  { ...job('backup of keys', KEYS, ({ etcd }) => etcd.call('Snapshot')), suitsEtcd: true },
  job('digest of keys', KEYS, digest),
  job('digest of leases', LEASES, digest),
  job('digest of users', USERS, digest),
  job('sort keys for the first range', KEYS, ({ native }) => native.count({ prefix: PREFIX })),
];

/**
 * A snapshot cannot be requested directly, so the log is filled until only a few more entries are needed to trigger
 * one.
 */
function snapshot(name, { size, fill }) {
  const everyEntries = (count) => 30 + Math.ceil(count / 1000);
  const prepare = async (server, count) => {
    const addEntries = async (entries) => {
      for (let left = entries; left > 0; left--) await server.native.put('mark', VALUE);
    };
    await fill(server, count);
    const before = await server.http.get('/v1/status');
    await addEntries(before.snapshot + everyEntries(count) - before.applied - LACKING_ENTRIES);
    return async () => {
      await addEntries(LACKING_ENTRIES);
      await untilStatus(server, (status) => status.snapshot > before.snapshot);
    };
  };
  return { name, size, prepare, flags: (count) => ['--snapshot-every-entries', String(everyEntries(count))] };
}

function job(name, { size, fill }, run) {
  const prepare = async (server, count) => {
    await fill(server, count);
    return () => run(server);
  };
  return { name, size, prepare };
}
