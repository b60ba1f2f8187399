import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import type { OptionNames } from '@seaworthy/core/internal';

import { SETTING_NAMES } from '../machine/entries/settings.ts';
import { refuseUnknownOptions } from '../util/unknown-options.ts';
import type { KvServerOptions } from './server-options.ts';

const NAMES: OptionNames<KvServerOptions> = {
  nodeId: true,
  clusterId: true,
  members: true,
  discover: true,
  orchestration: true,
  shutdownDelayMs: true,
  shutdownWaitMs: true,
  join: true,
  joinAs: true,
  advertisePeers: true,
  listenClients: true,
  listenLines: true,
  listenPeers: true,
  listenHealth: true,
  healthSocket: true,
  advertiseClients: true,
  allowedHosts: true,
  allowedOrigins: true,
  dataDirectory: true,
  secret: true,
  secretOptional: true,
  insecure: true,
  rootPassword: true,
  strictAccess: true,
  onNewCluster: true,
  tls: true,
  peerTls: true,
  repair: true,
  scrubEveryMs: true,
  compareEveryMs: true,
  forwardProposals: true,
  waitToBeAdded: true,
  limits: true,
  memoryBytes: true,
  headroom: true,
  delaysCommits: true,
  joinFlags: true,
  maxRequestMemoryBytes: true,
  maxQueueDelayMs: true,
  rates: true,
  maxConnections: true,
  tracing: true,
  audit: true,
  settings: true,
  layout: true,
  capacities: true,
  authorise: true,
  interceptors: true,
  clock: true,
  random: true,
  openStorage: true,
  createTransport: true,
  openApis: true,
  onEvent: true,
  onWarning: true,
  onRemoved: true,
  peerDetectionMs: true,
  onFailure: true,
  heartbeatMs: true,
  electionTimeoutMs: true,
  snapshotEveryEntries: true,
  snapshotEveryBytes: true,
  keepEntries: true,
  maxLogMemoryBytes: true,
  maxAppendBytes: true,
  leases: true,
  watchSteps: true,
  sync: true,
  segmentBytes: true,
  preallocateBytes: true,
};

/** The names of flags, of `startReplica` and of earlier releases, each with the option that does their job here. */
const MEANT: ReadonlyMap<string, string> = new Map(
  Object.entries({
    id: 'nodeId',
    cluster: 'members',
    listen: 'listenClients or listenPeers',
    dataDir: 'dataDirectory',
    secretFile: 'secret',
    rootPasswordFile: 'rootPassword',
    tlsDir: 'tls and peerTls',
    auditLog: 'audit',
    quotaBytes: 'settings.quotaBytes',
    openDoors: 'openApis',
    knockMs: 'peerDetectionMs',
  }),
);

const ADDRESSES = ['listenClients', 'listenLines', 'listenPeers', 'listenHealth', 'advertisePeers'] as const;

/** Throws `invalid_argument` if `startServer` does not know an option, or a part of one. */
export function checkOptionNames(options: KvServerOptions): void {
  refuseUnknownOptions('startServer', options, NAMES, MEANT);
  const check = <Name extends keyof KvServerOptions>(
    name: Name,
    known: OptionNames<NonNullable<KvServerOptions[Name]>>,
  ): void => refuseUnknownOptions(`startServer's ${name}`, options[name] as object | undefined, known);
  for (const name of ADDRESSES) check(name, { host: true, port: true });
  check('discover', { expect: true, find: true });
  check('tls', { read: true, requireCertificate: true, isOptional: true });
  check('peerTls', { read: true, name: true, isOptional: true });
  check('limits', DEFAULT_LIMITS);
  check('rates', { requestsEach: true, bytesEach: true, requests: true, bytes: true, burstMs: true });
  check('tracing', { ratio: true, send: true });
  check('audit', { write: true, reads: true, failure: true });
  check('settings', SETTING_NAMES);
  check('layout', { spareBytes: true, chunkBytes: true });
  check('leases', { maxClockDrift: true });
}
