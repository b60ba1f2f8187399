import type { NodeId } from '@seaworthy/core';
import { pemIn, secretIn, toUtf8 } from '@seaworthy/client/internal';
import type { Limits } from '@seaworthy/client/wire';
import {
  type Address,
  type CertificateFiles,
  type ClientTls,
  type EngineOptions,
  formatAddress,
  given,
  type PeerTls,
  readCertificates,
} from '@seaworthy/replica/internal';

import { buffersFor, RUNTIME_BYTES, stateMemoryOf, whyNotFitting } from '../admission/memory-budget.ts';
import type { RateLimits } from '../admission/rate-limiter.ts';
import { DEFAULT_SETTINGS, type Settings } from '../machine/entries/settings.ts';
import { protectionMistakes, useOf } from '../server/protection.ts';
import type { BrowserOptions, KvServerOptions } from '../server/server-options.ts';
import { sendTo } from '../tracing/otlp.ts';
import type { TracingOptions } from '../tracing/tracer.ts';
import { derivedUrl, reachable } from './advertised-addresses.ts';
import { engineOptions } from './engine-flags.ts';
import { joinFlagsOf } from './join-flags.ts';
import { orchestrationOptions, whyNoStatefulSet, type OrchestrationConfiguration } from './kubernetes.ts';
import {
  check,
  commandFor,
  described,
  describeSource,
  readEnvironment,
  readFileText,
  readFlags,
  type Given,
  type Mistake,
} from './option-reader.ts';
import { path, type Members } from './option-types.ts';
import { Reading } from './reading.ts';
import { readFirstAccess } from './root-password.ts';
import { configurationSchema, type OptionName, type Options } from './schema.ts';
import { urlWarnings } from './url-warnings.ts';

export const ENVIRONMENT_PREFIX = 'SEAWORTHY_';
const MIN_SECRET_BYTES = 16;
const BINARY_SECRET =
  'secret-file: the file is not UTF-8, so every byte of it counts. A node of an older release, which reads the file as text, gets a different secret from it and cannot connect to this one; see the changelog';

/** The validated configuration of a server. */
export interface Configuration extends EngineOptions, BrowserOptions, OrchestrationConfiguration {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly members: Members;
  /** DNS discovery: the cluster bootstraps once `expect` nodes are found at this name. */
  readonly discover: { readonly at: Address; readonly expect: number } | null;
  /** Peers to join through. Empty if the node waits to be added; null if it does not join. */
  readonly join: readonly Address[] | null;
  readonly joinAs: Options['join-as'];
  readonly joinFlags?: KvServerOptions['joinFlags'];
  /** The backup from which a new cluster starts. The files need not exist once the cluster is running. */
  readonly restore?: Readonly<{ file: string; keyFile: string | undefined; endsLeases: boolean }>;
  readonly listenClients: Address;
  readonly listenLines?: Address | undefined;
  readonly listenPeers: Address;
  readonly listenHealth?: Address | undefined;
  readonly healthSocket?: string | undefined;
  readonly advertiseClients: string;
  readonly advertisePeers: Address;
  readonly dataDirectory: string;
  readonly secret: string | Uint8Array | null;
  readonly secretOptional: boolean;
  readonly insecure: boolean;
  readonly rootPassword?: string | undefined;
  readonly strictAccess?: boolean | undefined;
  readonly tls?: ClientTls | undefined;
  readonly peerTls?: PeerTls | undefined;
  /** Null if `--repair` is not set and no flag names other nodes; the stored membership then decides. */
  readonly repair: boolean | null;
  readonly scrubEveryMs: number;
  readonly compareEveryMs: number;
  readonly limits: Limits;
  readonly memoryBytes?: number | undefined;
  readonly maxRequestMemoryBytes: number;
  readonly maxQueueDelayMs: number;
  readonly maxConnections: number;
  readonly rates: RateLimits;
  readonly settings: Settings;
  readonly auditLog: string | null;
  readonly auditReads: boolean;
  readonly tracing?: TracingOptions | undefined;
  readonly logLevel: Options['log-level'];
  readonly logFormat: Options['log-format'];
}

/** Where a configuration is read from. */
export interface ConfigurationInput {
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly hostname: string;
  /** The memory that the process may use. Default: unknown. */
  readonly memoryBytes?: number;
  /** Reads a whole file. Throws if it cannot. */
  readonly readFile: (path: string) => Uint8Array;
}

export type ConfigurationResult =
  | {
      readonly ok: true;
      readonly configuration: Configuration;
      /** Every option's raw value and its source. */
      readonly effective: Readonly<Record<string, { readonly value: unknown; readonly from: string }>>;
      /** Doubtful settings, such as too little memory. */
      readonly warnings: readonly Mistake[];
    }
  | { readonly ok: false; readonly mistakes: readonly Mistake[] };

const { shape } = configurationSchema;
/**
 * The options plus `config`. The configuration file can be named by a flag or by the environment, but not within a
 * file.
 */
export const fileShape = {
  config: described(path(), {
    description: 'JSON file with options',
    placeholder: 'file',
    defaultText: 'none',
  }),
  ...shape,
};

/**
 * Reads the configuration, and reports all mistakes at once. Flags override the environment, which overrides the
 * file, which overrides the defaults.
 */
export function readConfiguration(input: ConfigurationInput): ConfigurationResult {
  const mistakes: Mistake[] = [];
  const warnings: Mistake[] = [];
  const command = commandFor('seaworthy-server', '', fileShape);
  const flags = readFlags(command, fileShape, input.argv, mistakes);
  const environment = readEnvironment(ENVIRONMENT_PREFIX, fileShape, input.env, mistakes);
  const file = readConfigurationFile(flags.get('config') ?? environment.get('config'), input, mistakes);
  const reading = new Reading([flags, environment, file], mistakes);
  readAll(reading, input);
  checkTogether(reading);
  const noStatefulSet = whyNoStatefulSet(reading.values, input.env);
  if (noStatefulSet !== null) reading.complain('stateful-set', noStatefulSet);
  const secret = readSecret(reading, input);
  const firstAccess = readFirstAccess(reading, input.readFile);
  checkTls(reading);
  checkProtection(reading);
  if (mistakes.length > 0) return { ok: false, mistakes: [...mistakes, ...warnings] };
  // Every option has a default. So if there is no mistake, every option except the secret has a value.
  const configuration = {
    ...toConfiguration(reading.values as Options, secret, reading.isGiven('repair')),
    ...orchestrationOptions(reading.values as Options, input.env),
    ...firstAccess,
    joinFlags: joinFlagsOf(reading),
  };
  warnings.push(...urlWarnings(reading), ...memoryWarnings(configuration));
  if (secret instanceof Uint8Array) warnings.push(BINARY_SECRET);
  return { ok: true, configuration, effective: reading.effective, warnings };
}

export function memoryWarnings(configuration: Configuration): readonly Mistake[] {
  const { memoryBytes, settings } = configuration;
  if (memoryBytes === undefined) return [];
  if (memoryBytes <= RUNTIME_BYTES)
    return [
      `memory-bytes: ${memoryBytes} bytes leaves no room for data, because the empty server needs about ${RUNTIME_BYTES} bytes. Backups and long reads may fail: raise --memory-bytes or the limit of the container`,
    ];
  const why = whyNotFitting(stateMemoryOf(memoryBytes, configuration), settings);
  return why === null ? [] : [why];
}

function readConfigurationFile(
  given: Given | undefined,
  { readFile }: ConfigurationInput,
  mistakes: Mistake[],
): Map<string, Given> {
  if (given === undefined) return new Map();
  const file = check('config', fileShape.config, given, mistakes);
  if (typeof file !== 'string') return new Map();
  try {
    return readFileText(file, toUtf8(readFile(file), file).toString(), shape, mistakes);
  } catch (error) {
    mistakes.push(`config: cannot read the file: ${reasonOf(error)} (${describeSource(given.source)})`);
    return new Map();
  }
}

/** Reads every option, starting with the options that other defaults depend on. */
function readAll(reading: Reading, { hostname, memoryBytes }: ConfigurationInput): void {
  const { values } = reading;
  reading.read('node-id', hostname);
  reading.read('listen-clients');
  reading.read('listen-peers');
  const nodeId = values['node-id'];
  const [clients, peers] = [values['listen-clients'], values['listen-peers']];
  reading.read('cluster', nodeId && peers && `${nodeId}=${formatAddress(peers)}`);
  reading.read('join');
  reading.read('wait-to-be-added');
  const self = nodeId && membersIn(values)?.get(nodeId);
  // Without `--cluster`, this node's entry is only its listen address, which peers may be unable to reach.
  const host = reading.isGiven('cluster') ? self : undefined;
  reading.read('advertise-peers', peers && formatAddress(reachable(host ?? peers, hostname)));
  reading.read('tls-dir');
  reading.read('tls-optional');
  const scheme = values['tls-dir'] === undefined || values['tls-optional'] === true ? 'http' : 'https';
  reading.read('advertise-clients', clients && derivedUrl(scheme, clients, self, hostname));
  reading.read('data-dir', nodeId && `./data/${nodeId}`);
  reading.read('repair', String(hasOthers(values)));
  reading.read('segment-bytes');
  reading.read('preallocate-bytes', values['segment-bytes']?.toString());
  reading.read('memory-bytes', memoryBytes?.toString());
  const buffers = values['memory-bytes'] === undefined ? null : buffersFor(values['memory-bytes']);
  reading.read('max-request-memory-bytes', buffers?.maxRequestMemoryBytes.toString());
  reading.read('max-log-memory-bytes', buffers?.maxLogMemoryBytes.toString());
  for (const name of Object.keys(shape) as OptionName[]) reading.read(name);
}

/** The members that `--cluster` lists, or undefined if `--cluster` is a DNS name. */
function membersIn({ cluster }: Partial<Options>): Members | undefined {
  return cluster !== undefined && 'size' in cluster ? cluster : undefined;
}

/** Whether the options imply that the cluster has other nodes. */
function hasOthers(values: Partial<Options>): boolean {
  const isAlone = (membersIn(values)?.size ?? 2) < 2;
  return !isAlone || values.join !== undefined || values['wait-to-be-added'] === true;
}

/** The size of a frame's own header plus the headers of one request. */
const FRAME_OVERHEAD_BYTES = 64;

function checkTogether(reading: Reading): void {
  const { values } = reading;
  const { 'node-id': nodeId } = values;
  const cluster = membersIn(values);
  const isNamed = values.cluster !== undefined && cluster === undefined;
  if (isNamed && values.expect === undefined && !reading.isGiven('stateful-set'))
    reading.complain('cluster', 'a DNS name requires --expect with the number of initial nodes');
  if (!isNamed && values.expect !== undefined)
    reading.complain('expect', '--expect requires a DNS name as --cluster');
  if (values['wait-to-be-added'] === true && values.join !== undefined)
    reading.complain('wait-to-be-added', 'cannot be combined with --join');
  if (nodeId !== undefined && cluster?.has(nodeId) === false)
    reading.complain(
      'cluster',
      `this node, ${nodeId}, is missing in the list of members: ${[...cluster.keys()].join(', ')}`,
    );
  if (values['restore-key-file'] !== undefined && !reading.isGiven('restore-from'))
    reading.complain('restore-key-file', 'requires --restore-from');
  if (values['restore-end-leases'] === true && !reading.isGiven('restore-from'))
    reading.complain('restore-end-leases', 'requires --restore-from');
  if (values.repair === true && !hasOthers(values))
    reading.complain('repair', 'repairing data requires other nodes in the cluster');
  const { 'heartbeat-ms': heartbeat, 'election-timeout-ms': election } = values;
  if (heartbeat !== undefined && election !== undefined && election < 2 * heartbeat)
    reading.complain(
      'election-timeout-ms',
      `expected at least twice heartbeat-ms, which is ${heartbeat}, got ${election}`,
    );
  const { 'max-key-bytes': key, 'max-value-bytes': value, 'max-frame-bytes': frame } = values;
  if (key === undefined || value === undefined || frame === undefined) return;
  // The largest request is a compare-and-set.
  const needed = key + 2 * value + FRAME_OVERHEAD_BYTES;
  if (frame < needed)
    reading.complain(
      'max-frame-bytes',
      `expected room for a key and two values, ${needed} bytes, got ${frame}; raise it, or lower --max-key-bytes or --max-value-bytes`,
    );
}

function readSecret(reading: Reading, { readFile }: ConfigurationInput): Configuration['secret'] {
  const file = reading.values['secret-file'];
  if (file === undefined) return null;
  try {
    const secret = secretIn(readFile(file));
    if (Buffer.byteLength(secret) >= MIN_SECRET_BYTES) return secret;
    reading.complain(
      'secret-file',
      `expected at least ${MIN_SECRET_BYTES} bytes in ${file}, not counting spaces at the ends`,
    );
  } catch (error) {
    reading.complain('secret-file', `cannot read the file: ${reasonOf(error)}`);
  }
  return null;
}

/**
 * The directory with the certificates for connections between nodes, or null if those connections are not encrypted.
 */
function peerTlsDirectory({ 'peer-tls-dir': peers, 'tls-dir': clients }: Partial<Options>): string | null {
  return peers ?? clients ?? null;
}

function checkTls(reading: Reading): void {
  const { values } = reading;
  const peers = peerTlsDirectory(values);
  for (const name of ['tls-dir', 'peer-tls-dir'] as const) {
    const directory = values[name];
    if (directory === undefined) continue;
    try {
      const verifiesRemote = directory === peers || values['require-client-cert'] === true;
      if (readCertificates(directory, pemIn).ca === null && verifiesRemote)
        reading.complain(
          name,
          `${directory} has no ca.crt or an empty one; it is needed to verify other certificates`,
        );
    } catch (error) {
      reading.complain(name, `cannot use the certificates: ${reasonOf(error)}`);
    }
  }
  if (values['audit-reads'] === true && values['audit-log'] === undefined)
    reading.complain('audit-reads', 'requires --audit-log');
  if (values['tls-dir'] === undefined && values['require-client-cert'] === true)
    reading.complain('require-client-cert', 'requires --tls-dir');
  if (peers !== null) return;
  if (values['tls-optional'] === true) reading.complain('tls-optional', 'requires --tls-dir');
  if (values['tls-ciphers'] !== undefined) reading.complain('tls-ciphers', 'requires --tls-dir');
  if (values['peer-tls-name'] !== undefined) reading.complain('peer-tls-name', 'requires --tls-dir');
}

function checkProtection(reading: Reading): void {
  const { values } = reading;
  const hasSecret = reading.isGiven('secret-file');
  if (values['secret-optional'] === true && !hasSecret)
    reading.complain('secret-optional', 'requires --secret-file');
  const mistakes = protectionMistakes({
    secret: useOf(hasSecret, values['secret-optional']),
    peerTls: useOf(peerTlsDirectory(values) !== null, values['tls-optional']),
    clientTls: useOf(values['tls-dir'] !== undefined, values['tls-optional']),
    requiresClientCertificates: values['require-client-cert'] === true,
    hasRootPassword: reading.isGiven('root-password-file'),
    // An invalid value has been reported already.
    isInsecure: values.insecure !== false,
    isAlone: values.cluster === undefined || !hasOthers(values),
    ports: values,
  });
  for (const [flag, what] of mistakes) reading.complain(flag, what);
}

function tlsOptions(options: Options): Pick<Configuration, 'tls' | 'peerTls'> {
  const { 'tls-dir': directory, 'tls-optional': isOptional, 'peer-tls-name': name } = options;
  const requireCertificate = options['require-client-cert'];
  const peers = peerTlsDirectory(options);
  const readIn = (from: string) => (): CertificateFiles => ({
    ...readCertificates(from, pemIn),
    ciphers: options['tls-ciphers'],
  });
  return {
    ...(directory === undefined ? {} : { tls: { read: readIn(directory), requireCertificate, isOptional } }),
    ...(peers === null ? {} : { peerTls: { read: readIn(peers), name, isOptional } }),
  };
}

function toConfiguration(
  options: Options,
  secret: Configuration['secret'],
  saysRepair: boolean,
): Configuration {
  const { cluster, join, 'restore-from': file, 'restore-end-leases': endsLeases } = options;
  // Options that are not set stay absent, so that the leader derives them from the available memory.
  const history: Partial<Settings> = {
    historyBytes: options['history-bytes'],
    quotaBytes: options['max-store-bytes'],
  };
  return {
    nodeId: options['node-id'],
    clusterId: options['cluster-id'],
    members: 'size' in cluster ? cluster : new Map([[options['node-id'], options['listen-peers']]]),
    discover: 'size' in cluster ? null : { at: cluster, expect: options.expect ?? 1 },
    join: join ?? (options['wait-to-be-added'] ? [] : null),
    joinAs: options['join-as'],
    ...(file === undefined ? {} : { restore: { file, keyFile: options['restore-key-file'], endsLeases } }),
    listenClients: options['listen-clients'],
    listenLines: options['listen-lines'],
    listenPeers: options['listen-peers'],
    listenHealth: options['listen-health'],
    healthSocket: options['health-socket'],
    advertiseClients: options['advertise-clients'],
    allowedHosts: options['allowed-hosts'],
    allowedOrigins: options['allowed-origins'],
    advertisePeers: options['advertise-peers'],
    dataDirectory: options['data-dir'],
    secret,
    secretOptional: options['secret-optional'],
    insecure: options.insecure,
    ...tlsOptions(options),
    ...engineOptions(options),
    repair: saysRepair || hasOthers(options) ? options.repair : null,
    compareEveryMs: options['compare-every-ms'],
    scrubEveryMs: options['scrub-every-ms'],
    limits: {
      keyBytes: options['max-key-bytes'],
      valueBytes: options['max-value-bytes'],
      frameBytes: options['max-frame-bytes'],
      inFlight: options['max-in-flight'],
    },
    maxQueueDelayMs: options['max-queue-delay-ms'],
    memoryBytes: options['memory-bytes'],
    maxRequestMemoryBytes: options['max-request-memory-bytes'],
    maxConnections: options['max-connections'],
    rates: {
      requestsEach: options['max-requests-per-second-each'] || undefined,
      bytesEach: options['max-bytes-per-second-each'] || undefined,
      requests: options['max-requests-per-second'] || undefined,
      bytes: options['max-bytes-per-second'] || undefined,
      burstMs: options['rate-burst-ms'],
    },
    settings: {
      ...DEFAULT_SETTINGS,
      valueBytes: options['max-value-bytes'],
      sessionTtlMs: options['session-ttl-ms'],
      maxSessions: options['max-sessions'],
      historyMs: options['history-ms'],
      maxTransactionKeys: options['max-transaction-keys'],
      ...given(history, ['historyBytes', 'quotaBytes']),
    },
    auditLog: options['audit-log'] ?? null,
    auditReads: options['audit-reads'],
    ...(options['trace-url'] === undefined
      ? {}
      : { tracing: { ratio: options['trace-ratio'], send: sendTo(options['trace-url']) } }),
    logLevel: options['log-level'],
    logFormat: options['log-format'],
  };
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
