import { TTL_MS, VALUE } from '../data.mjs';
import { rows } from './row.mjs';

const GRANT = { ttlMs: TTL_MS };
const isAlive = ({ ttlMs, TTL }) => (ttlMs ?? TTL) > 0;

export const LEASES = [
  ...rows('grant and revoke a lease', {
    native: async (kv) => act(kv, { revoke: (await act(kv, { grant: TTL_MS })).lease }),
    http: async (http) => http.delete(`/v1/leases/${(await http.post('/v1/leases', GRANT)).lease}`),
    lines: async (lines) => lines.call('revoke', { lease: (await lines.call('grant', GRANT)).lease }),
    etcd: async (etcd) => etcd.call('LeaseRevoke', await etcd.call('LeaseGrant', { TTL: TTL_MS / 1000 })),
  }),
  ...rows('renew a lease', {
    native: (kv, { lease }) => act(kv, { renew: lease }),
    http: (http, { lease }) => http.post(`/v1/leases/${lease}/renew`),
    lines: (lines, { lease }) => lines.call('renew', { lease }),
    etcd: (etcd, { lease }) => etcd.call('LeaseKeepAlive', { ID: lease }),
    check: isAlive,
  }),
  ...rows('show a lease with its keys', {
    native: (kv, { lease }) => act(kv, { lease, keys: true }),
    http: (http, { lease }) => http.get(`/v1/leases/${lease}`, { keys: true }),
    lines: (lines, { lease }) => lines.call('lease', { lease, keys: true }),
    etcd: (etcd, { lease }) => etcd.call('LeaseTimeToLive', { ID: lease, keys: true }),
    check: isAlive,
  }),
  ...rows('put with a lease', {
    native: (kv, { lease }) => kv.put('leased', VALUE, { lease }),
    http: (http, { lease }) => http.call('PUT', `/v1/kv/leased?lease=${lease}`, { value: VALUE }),
    lines: (lines, { lease }) => lines.call('put', { key: 'leased', value: VALUE, lease }),
    etcd: (etcd, { lease }) =>
      etcd.call('Put', { key: Buffer.from('leased'), value: Buffer.from(VALUE), lease }),
  }),
  ...rows('put with a new lease', { native: (kv) => kv.put('expiring', VALUE, GRANT) }),
  ...rows('list leases', {
    per: 'leases',
    native: (kv) => kv.leases(),
    http: (http) => http.get('/v1/leases'),
    lines: (lines) => lines.call('leases'),
    etcd: (etcd) => etcd.call('LeaseLeases'),
  }),
];

async function act(kv, action) {
  return (await kv.transaction({ then: [action] })).results[0];
}
