import { isNodeId } from '@seaworthy/core/internal';
import { z } from 'zod';

import { ReplicaError } from '../errors.ts';
import { describe } from '../machine/check-machine.ts';
import type { AnyStateMachine } from '../machine/types.ts';
import { peerDetectionMsAt } from '../node/member-options.ts';
import type { PeerTls } from '../tls/certificates.ts';
import { contextOf, isBlank, readCertificates, type CertificateFiles } from '../tls/files.ts';
import { formatAddress, isLoopback, isWildcard, parseAddress, type Address } from '../util/address.ts';
import { MAX_TIMER_MS } from '../util/deadline.ts';
import { DEFAULT_CLUSTER_ID, DEFAULT_ELECTION_TIMEOUT_MS, type ReplicaSettings } from './settings.ts';
import type { ReplicaOptions, ReplicaTls } from './types.ts';

type Options = ReplicaOptions<AnyStateMachine>;
type Complain = (option: string, mistake: string) => void;

/** The schema of an option, and its description for error messages. */
type Rule = readonly [schema: z.ZodType, expected: string];

const NAME =
  '1 to 63 letters, digits, dots, underscores and hyphens, a letter or digit first, and no two dots in a row';
const CLUSTER = "the members' addresses by name, such as { a: '127.0.0.1:7001' }";
const TLS = '{ directory }, or { cert, key, ca } as PEM';
const REQUIRED: ReadonlySet<string> = new Set(['id', 'cluster', 'dataDirectory', 'stateMachine']);
const DEFAULT_HEARTBEAT_MS = 100;

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
/** A name must not contain two consecutive dots, because they mark the id of a member that joined later. */
const isName = (value: unknown): boolean =>
  typeof value === 'string' && isNodeId(value) && !value.includes('..');
const aFunction = z.custom((value) => typeof value === 'function');
const anObject = z.custom(isObject);
const pem = z.union([z.string(), z.instanceof(Uint8Array)]);
const tlsExtras = { name: z.string().min(1).optional() };

const wholeNumber = (min: number, max = Number.MAX_SAFE_INTEGER): Rule => [
  z.int().min(min).max(max),
  max === Number.MAX_SAFE_INTEGER ? `a whole number from ${min}` : `a whole number from ${min} to ${max}`,
];
const port = (name: string, ...methods: string[]): Rule => [
  z.custom(
    (value) => isObject(value) && methods.every((method) => typeof Reflect.get(value, method) === 'function'),
  ),
  `a ${name}, with ${methods.join(', ')}`,
];

const RULES: Readonly<Record<keyof Options, Rule>> = {
  id: [z.custom(isName), NAME],
  cluster: [z.union([z.string(), anObject.refine((value) => !Array.isArray(value))]), CLUSTER],
  dataDirectory: [z.string().regex(/^[^\0]+$/), 'the path of a directory'],
  stateMachine: [
    z.union([aFunction, anObject]),
    'an object with apply, snapshot and restore, or a function that makes one',
  ],
  replay: [z.enum(['before', 'after']), "'before' or 'after'"],
  onEvent: [aFunction, 'a function'],
  clusterId: [z.string().regex(/^[\x21-\x7e]{1,100}$/), '1 to 100 visible ASCII characters'],
  listen: [z.string().refine((text) => parseAddress(text) !== undefined), 'host:port'],
  secret: [
    z.string().refine((text) => Buffer.byteLength(text.trim()) >= 16),
    'a string of at least 16 bytes',
  ],
  tls: [
    z.union([
      z.strictObject({ directory: z.string().min(1), ...tlsExtras }),
      z.strictObject({ cert: pem, key: pem, ca: pem, crl: pem.optional(), ...tlsExtras }),
    ]),
    TLS,
  ],
  insecure: [z.boolean(), 'true or false'],
  compareEveryMs: wholeNumber(0, MAX_TIMER_MS),
  scrubEveryMs: wholeNumber(0, MAX_TIMER_MS),
  heartbeatMs: wholeNumber(10, 60_000),
  electionTimeoutMs: wholeNumber(30, 600_000),
  snapshotEveryEntries: wholeNumber(1),
  snapshotEveryBytes: wholeNumber(1),
  keepEntries: wholeNumber(0),
  segmentBytes: wholeNumber(4096, 2 ** 30),
  clock: port('Clock', 'monotonicNow', 'wallNow', 'schedule', 'defer'),
  random: port('Random', 'uint32'),
  fileSystem: port('FileSystem', 'open', 'lock'),
};

/** Throws a {@link ReplicaError} of code `invalid_argument` that names all mistakes. */
export function checkOptions<Machine extends AnyStateMachine>(
  options: ReplicaOptions<Machine>,
  caller = 'startReplica',
): ReplicaSettings<Machine> {
  const mistakes: string[] = [];
  const complain: Complain = (option, mistake) => mistakes.push(`${option}: ${mistake}`);
  const valid = validOptions(isObject(options) ? options : {}, complain);
  const {
    id,
    cluster,
    listen,
    tls,
    insecure,
    secret = null,
    clusterId = DEFAULT_CLUSTER_ID,
    ...others
  } = valid;
  const members = cluster === undefined ? undefined : membersOf(cluster, complain);
  const own = id === undefined ? undefined : members?.get(id);
  if (id !== undefined && members !== undefined && own === undefined)
    complain(
      'cluster',
      `expected it to list this member, ${id}; it lists ${[...members.keys()].join(', ') || 'none'}`,
    );
  const listenPeers = listen === undefined ? own : parseAddress(listen);
  const isSecured = insecure === true || options?.secret !== undefined || options?.tls !== undefined;
  if (listenPeers !== undefined && !isLoopback(listenPeers.host) && !isSecured)
    complain(
      listen === undefined ? 'cluster' : 'listen',
      `${formatAddress(listenPeers)} is reachable from other machines, and any program that reaches it can read and change the state. ` +
        'Set `tls` or `secret`, or `insecure: true` if the network is trusted',
    );
  const { heartbeatMs = DEFAULT_HEARTBEAT_MS, electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS } = valid;
  if (electionTimeoutMs < 2 * heartbeatMs)
    complain(
      'electionTimeoutMs',
      `expected at least twice heartbeatMs (${heartbeatMs}), got ${electionTimeoutMs}`,
    );
  const peerTls = tls && peerTlsOf(tls, complain);
  if (mistakes.length > 0 || members === undefined || listenPeers === undefined)
    throw new ReplicaError(
      'invalid_argument',
      `${caller} cannot use its options:\n  ${mistakes.join('\n  ')}`,
    );
  return {
    ...others,
    nodeId: options.id,
    dataDirectory: options.dataDirectory,
    stateMachine: options.stateMachine,
    clusterId,
    secret: secret?.trim() ?? null,
    members,
    listenPeers,
    peerTls,
    peerDetectionMs: peerDetectionMsAt(listenPeers, electionTimeoutMs),
  };
}

/** The options that are set and valid. */
function validOptions(options: Partial<Options>, complain: Complain): Partial<Options> {
  for (const name of Object.keys(options))
    if (!Object.hasOwn(RULES, name)) complain(name, `unknown option; ${suggestionFor(name)}`);
  const valid = Object.entries(RULES).flatMap(([name, [schema, expected]]) => {
    const value = options[name as keyof Options];
    if (value === undefined && !REQUIRED.has(name)) return [];
    if (schema.safeParse(value).success) return [[name, value] as const];
    complain(
      name,
      `expected ${expected}${name === 'secret' || name === 'tls' ? '' : `, got ${describe(value)}`}`,
    );
    return [];
  });
  return Object.fromEntries(valid);
}

function suggestionFor(unknown: string): string {
  const names = Object.keys(RULES);
  const lower = unknown.toLowerCase();
  for (let length = lower.length; length >= 3; length--) {
    const alike = names.filter((name) => name.toLowerCase().startsWith(lower.slice(0, length)));
    if (alike.length > 0) return `did you mean ${alike.join(' or ')}?`;
  }
  return `the options are ${names.join(', ')}`;
}

/** Undefined if an entry cannot be read. */
function membersOf(
  cluster: Options['cluster'],
  complain: Complain,
): ReadonlyMap<string, Address> | undefined {
  const entries = entriesOf(cluster);
  const members = new Map<string, Address>();
  for (const [name, text] of entries) {
    const address = typeof text === 'string' ? parseAddress(text) : undefined;
    const twin = [...members].find(
      ([, other]) => address?.host === other.host && address.port === other.port,
    );
    if (!isName(name)) complain('cluster', `expected names of ${NAME}, got ${describe(name)}`);
    else if (address === undefined) complain(`cluster.${name}`, `expected host:port, got ${describe(text)}`);
    else if (members.has(name)) complain('cluster', `${name} is listed twice`);
    else if (twin !== undefined) complain('cluster', `${twin[0]} and ${name} have the same address`);
    else if (entries.length > 1 && (address.port === 0 || isWildcard(address.host)))
      complain(
        `cluster.${name}`,
        `the others cannot dial ${formatAddress(address)}; give an address that they can reach, and set \`listen\` to bind a different one`,
      );
    else members.set(name, address);
  }
  return members.size === entries.length ? members : undefined;
}

function entriesOf(cluster: Options['cluster']): readonly (readonly [string, unknown])[] {
  if (cluster instanceof Map) return [...(cluster as ReadonlyMap<string, unknown>)];
  if (typeof cluster !== 'string') return Object.entries(cluster);
  return cluster.split(',').map((entry) => {
    const [name = '', ...address] = entry.split('=');
    return [name.trim(), address.join('=').trim()];
  });
}

function peerTlsOf(tls: ReplicaTls, complain: Complain): PeerTls {
  const text = (value: string | Uint8Array): string => Buffer.from(value).toString();
  const read = (): CertificateFiles =>
    'directory' in tls
      ? readCertificates(tls.directory)
      : { cert: text(tls.cert), key: text(tls.key), ca: text(tls.ca), crl: text(tls.crl ?? '') };
  try {
    const files = read();
    contextOf(files);
    // Without a configured authority, Node.js would accept any server certificate from a public authority.
    if (isBlank(files.ca))
      complain('tls', 'the authority (ca.crt) is missing or empty; it is needed to verify the other members');
  } catch (error) {
    complain('tls', `cannot use the certificates: ${(error as Error).message}`);
  }
  return { read, name: tls.name };
}

export function checkMember(method: string, member: unknown): void {
  if (typeof member !== 'string')
    throw new ReplicaError(
      'invalid_argument',
      `${method}() takes the name or id of a member; got ${describe(member)}`,
    );
}
