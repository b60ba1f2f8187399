import type { OptionName } from './schema.ts';

/**
 * The order and the headings of the options in the help and in the manual. A test checks that each option appears
 * exactly once.
 */
export const TOPICS: Readonly<Record<string, readonly OptionName[]>> = {
  'Usual options': [
    'node-id',
    'cluster',
    'join',
    'data-dir',
    'listen-clients',
    'listen-peers',
    'secret-file',
    'root-password-file',
    'tls-dir',
    'insecure',
  ],
  Members: ['cluster-id', 'expect', 'join-as', 'wait-to-be-added'],
  'Further addresses': [
    'advertise-clients',
    'advertise-peers',
    'listen-health',
    'health-socket',
    'listen-lines',
  ],
  'TLS and access': [
    'strict-access',
    'require-client-cert',
    'peer-tls-dir',
    'peer-tls-name',
    'tls-optional',
    'secret-optional',
    'tls-ciphers',
    'allowed-hosts',
    'allowed-origins',
  ],
  'Logs and traces': ['log-level', 'log-format', 'audit-log', 'audit-reads', 'trace-url', 'trace-ratio'],
  'Memory and history': [
    'memory-bytes',
    'max-store-bytes',
    'history-ms',
    'history-bytes',
    'max-request-memory-bytes',
    'max-log-memory-bytes',
  ],
  'Kubernetes and shutdown': ['stateful-set', 'service-account-dir', 'shutdown-delay-ms', 'shutdown-wait-ms'],
  'Starting from a backup': ['restore-from', 'restore-key-file', 'restore-end-leases'],
  'Limits of clients': [
    'max-key-bytes',
    'max-value-bytes',
    'max-transaction-keys',
    'max-frame-bytes',
    'max-in-flight',
    'max-connections',
    'max-sessions',
    'session-ttl-ms',
  ],
  'Rate limits': [
    'max-requests-per-second',
    'max-bytes-per-second',
    'max-requests-per-second-each',
    'max-bytes-per-second-each',
    'rate-burst-ms',
    'max-queue-delay-ms',
  ],
  Raft: ['heartbeat-ms', 'election-timeout-ms', 'snapshot-every-entries', 'keep-entries'],
  Storage: ['sync', 'segment-bytes', 'preallocate-bytes', 'repair', 'scrub-every-ms', 'compare-every-ms'],
};
