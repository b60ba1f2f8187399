import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

import type { Look } from '@seaworthy/kv-server';
import { z } from 'zod';

import { ChaosError } from '../errors.ts';
import { PLAIN_REACH, type Reach } from '../systems/seaworthy/connector.ts';
import { membersBy } from '../systems/seaworthy/members.ts';

/** What a node says about itself when it is asked. */
export interface NodeStatus {
  readonly node: string;
  readonly role: string;
  /** 0 for a system without terms. */
  readonly term: number;
  readonly leader?: string;
  /** What the node's own clocks showed when it answered, in milliseconds. */
  readonly clock?: { readonly wallMs: number; readonly monotonicMs: number };
}

/** Where one node of a cluster lives: everything that its command line has to say. Addresses are `host:port`. */
export interface NodeContext {
  readonly id: string;
  readonly clusterId: string;
  /** Where the node itself listens. */
  readonly listenClients: string;
  readonly listenPeers: string;
  /** How clients reach it, such as `http://127.0.0.1:17401`. */
  readonly clientUrl: string;
  /** Where this node finds every node, itself included. What it finds for the others may be a proxy. */
  readonly peers: ReadonlyMap<string, string>;
  /**
   * Of a node that comes when its cluster is there: the members that take it in, as addresses of `peers`. Where it names none,
   * the node waits until a member is told to add it.
   */
  readonly join?: readonly string[];
  /** Survives kills and restarts. */
  readonly dataDir: string;
}

export interface NodeCommand {
  readonly argv: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** An image to run, or what to build one from. */
export type ContainerImage =
  | { readonly name: string }
  | { readonly dockerfile: string; readonly context: string; readonly target: string };

/** How a system runs in a container. */
export interface ContainerSpec {
  /** Must contain Node.js, and iptables if links are to be cut. */
  readonly image: ContainerImage;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly dataDir: string;
  /**
   * Set it where a program that is none for Node.js cannot run with libfaketime, as Redis cannot: then its clocks are left alone, and
   * faults of clocks are skipped.
   */
  readonly keepsClocks?: boolean;
  /** A folder of this computer that every node finds, read-only, at another path. */
  readonly folder?: { readonly here: string; readonly there: string };
  command(context: NodeContext): NodeCommand;
}

/** One node of a cluster, as its leader knows it. */
export interface ClusterMember {
  /** Never that of two data directories. */
  readonly id: string;
  /** What the node was started as. */
  readonly name: string;
  readonly votes: boolean;
  readonly leads: boolean;
  /** Whether the leader hears from it. */
  readonly active: boolean;
  /** Up to where its log is known to be the leader's; null if that is not known. */
  readonly match: number | null;
  /** Where the leader's log ends. */
  readonly last: number;
}

/**
 * How the members of a cluster are told and changed while it works. Any of its nodes can be asked, of which some may be down. A
 * change that the cluster refuses fails with an error that has a `code`, such as `quorum_at_risk`.
 */
export interface MemberOperations {
  /** Rejects where no leader tells them. */
  list(clientUrls: readonly string[], signal: AbortSignal): Promise<readonly ClusterMember[]>;
  /** `member`: an id. */
  remove(clientUrls: readonly string[], member: string, signal: AbortSignal): Promise<void>;
  /** The node that waits at `address`, as `host:port` of its peers, takes the place of `member`. */
  replace(clientUrls: readonly string[], member: string, address: string, signal: AbortSignal): Promise<void>;
  /** What a node holds: equal for all that have applied the same. */
  digest(clientUrl: string, signal: AbortSignal): Promise<StateDigest>;
}

export interface StateDigest {
  /** The id of the member that answered. */
  readonly member: string;
  /** Up to where it has applied the log. */
  readonly applied: number;
  readonly hash: string;
}

/** Anything that can be started as a cluster and asked who leads it. */
export interface SystemUnderTest {
  readonly name: string;
  /** A follower that hears nothing for this long starts an election; clock skews are sized by it. */
  readonly electionTimeoutMs: number;
  /** `node`: a program for Node.js, whose clocks a preloaded module can set. `native`: anything else. */
  readonly runtime: 'node' | 'native';
  /** The command that starts a node as a process of this computer. Throws {@link ChaosError} if it is not there. */
  command(context: NodeContext): NodeCommand;
  /** Missing if it cannot run in a container. */
  readonly container?: ContainerSpec;
  /** Asks the node at `clientUrl`; rejects if it does not answer. */
  status(clientUrl: string, signal: AbortSignal): Promise<NodeStatus>;
  /** What the live page shows of a node, with what happened after an event of that number. Missing where nodes tell no such thing. */
  look?(clientUrl: string, since: number, signal: AbortSignal): Promise<Look>;
  /** Missing where the members of a cluster are those that it began with. */
  readonly members?: MemberOperations;
}

const statusSchema = z.object({
  node: z.string(),
  role: z.string(),
  term: z.number().int().nonnegative().default(0),
  leader: z.string().nullish(),
  clock: z.object({ wallMs: z.number(), monotonicMs: z.number() }).nullish(),
});

/** Reads `GET /v1/status`, as Seaworthy's servers answer it. */
export function httpStatus(clientUrl: string, signal: AbortSignal): Promise<NodeStatus> {
  return statusBy(PLAIN_REACH, clientUrl, signal);
}

async function statusBy(reach: Reach, clientUrl: string, signal: AbortSignal): Promise<NodeStatus> {
  const parsed = statusSchema.safeParse(await reach.getJson(new URL('/v1/status', clientUrl).href, signal));
  if (!parsed.success) {
    const problem = z.prettifyError(parsed.error);
    throw new ChaosError('environment_failed', `${clientUrl}/v1/status is not a status: ${problem}`);
  }
  const { leader, clock, ...rest } = parsed.data;
  return { ...rest, ...(leader ? { leader } : {}), ...(clock ? { clock } : {}) };
}

export interface SeaworthyServerOptions {
  /** Default 500. */
  readonly electionTimeoutMs?: number;
  /** Default 100. */
  readonly heartbeatMs?: number;
  /** The program to start instead of the packaged daemon. */
  readonly program?: string;
  /** More flags, as the daemon reads them. */
  readonly flags?: readonly string[];
  /** More environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** How its servers are asked. Default: without encryption. */
  readonly reach?: Reach;
}

/** The daemon of `@seaworthy/kv-server`. */
export function seaworthyServer(options: SeaworthyServerOptions = {}): SystemUnderTest {
  const { electionTimeoutMs = 500, heartbeatMs = 100, flags: more = [], env = {} } = options;
  const { reach = PLAIN_REACH } = options;
  const flags = (context: NodeContext): readonly string[] => [
    ...['--node-id', context.id],
    ...['--cluster-id', context.clusterId],
    ...placeFlags(context),
    ...['--listen-clients', context.listenClients],
    ...['--listen-peers', context.listenPeers],
    ...['--advertise-clients', context.clientUrl],
    ...['--data-dir', context.dataDir],
    ...['--election-timeout-ms', String(electionTimeoutMs)],
    ...['--heartbeat-ms', String(heartbeatMs)],
    ...['--log-format', 'json'],
    '--insecure',
    ...more,
  ];
  return {
    name: 'seaworthy-server',
    electionTimeoutMs,
    runtime: 'node',
    command: (context) => ({
      argv: [process.execPath, options.program ?? packagedServer(), ...flags(context)],
      env,
    }),
    ...(options.program !== undefined
      ? {}
      : {
          container: {
            image: { ...packagedImage(), target: 'chaos' },
            clientPort: 7400,
            peerPort: 7500,
            dataDir: '/data',
            command: (context) => ({
              argv: ['node', '/opt/seaworthy/seaworthy-server.mjs', ...flags(context)],
              env,
            }),
          },
        }),
    status: (clientUrl, signal) => statusBy(reach, clientUrl, signal),
    look: async (clientUrl, since, signal) =>
      (await reach.getJson(new URL(`/v1/look?since=${since}`, clientUrl).href, signal)) as Look,
    members: membersBy(reach),
  };
}

/** How a node finds its cluster. One that begins it is found by the others where the list says. */
function placeFlags({ id, peers, join }: NodeContext): readonly string[] {
  if (join === undefined)
    return ['--cluster', [...peers].map(([peer, address]) => `${peer}=${address}`).join(',')];
  const way = join.length === 0 ? ['--wait-to-be-added'] : ['--join', join.join(',')];
  return [...way, '--advertise-peers', peers.get(id) ?? ''];
}

/** The directory of `@seaworthy/kv-server`, wherever it is installed. */
function serverPackage(): string {
  return dirname(createRequire(import.meta.url).resolve('@seaworthy/kv-server/package.json'));
}

export function packagedServer(): string {
  const root = serverPackage();
  const programs = [join(root, 'bundle', 'seaworthy-server.mjs'), join(root, 'dist', 'cli.js')];
  const found = programs.find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new ChaosError('environment_unavailable', `expected the server at ${programs.join(' or ')}`);
}

/** The image is built of the bundled server, or, in a checkout without one, of the whole repository. */
function packagedImage(): { readonly dockerfile: string; readonly context: string } {
  const root = serverPackage();
  const [bundle, repository] = [join(root, 'bundle'), join(root, '..', '..')];
  const dockerfile = join(repository, 'docker', 'Dockerfile');
  const isWhole = existsSync(join(bundle, 'Dockerfile')) || !existsSync(dockerfile);
  return isWhole
    ? { dockerfile: join(bundle, 'Dockerfile'), context: bundle }
    : { dockerfile, context: repository };
}
