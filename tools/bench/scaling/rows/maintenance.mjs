import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { etcdRevision } from '../clients/etcd.mjs';
import { randomKey, VALUE } from '../data.mjs';
import { rows } from './row.mjs';

const SERVING = 1;

// The native client uses the HTTP routes for status, members and backups.
export const MONITORING = [
  ...rows('status', { http: (http) => http.get('/v1/status'), etcd: (etcd) => etcd.call('Status') }),
  ...rows('list members', {
    http: (http) => http.get('/v1/members'),
    etcd: (etcd) => etcd.call('MemberList'),
  }),
  ...rows('metrics', { http: (http) => http.get('/metrics') }),
  ...rows('liveness', { http: (http) => http.get('/livez') }),
  ...rows('readiness', { http: (http) => http.get('/readyz') }),
  ...rows('health', { etcd: (etcd) => etcd.call('Check'), check: ({ status }) => status === SERVING }),
  ...rows('list alarms', { etcd: (etcd) => etcd.call('Alarm') }),
];

export const COMPACTION = rows('put and compact', {
  native: async (kv, server) => kv.compact(await newRevision(server)),
  http: async (http, server) => http.post('/v1/compact', { revision: await newRevision(server) }),
  lines: async (lines, server) => lines.call('compact', { revision: await newRevision(server) }),
  etcd: async (etcd, server) => etcd.call('Compact', { revision: etcdRevision(await newRevision(server)) }),
});

export const WHOLE_STORE = [
  ...rows('hash', {
    per: 'keys',
    http: (http) => http.get('/v1/status', { hash: true }),
    etcd: (etcd) => etcd.call('HashKV'),
  }),
  ...rows('backup', {
    per: 'keys',
    native: async (kv, { directory }) => {
      const file = join(directory, 'backup');
      await kv.backup(file);
      await rm(file);
    },
    etcd: (etcd) => etcd.call('Snapshot'),
  }),
  ...rows('defragment', { per: 'keys', etcd: (etcd) => etcd.call('Defragment') }),
];

async function newRevision(server) {
  return (await server.native.put(randomKey(server), VALUE)).revision;
}
