import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

import type { NodeReport } from '@seaworthy/kv-server';

import { runCommandSync } from '../../runner/environment/process/run-command.ts';
import { LOCAL_SHELL, runIn } from '../../runner/environment/shell.ts';
import type { NodeContext, SystemUnderTest } from '../../runner/environment/system.ts';
import { ChaosError } from '../../errors.ts';
import { PLAIN_CONNECTOR, type ServerConnector } from './connector.ts';
import { memberOperations } from './members.ts';
import { hasOutdatedBundle } from './outdated-bundle.ts';
import { checkRaftLogs } from './raft-log/invariants.ts';
import { fetchStatus } from './status.ts';

// `look` is declared here because it returns one of the server's types, which the general runner must not import.
declare module '../../runner/environment/system.ts' {
  interface SystemUnderTest {
    /**
     * Fetches the node's report for the live page, with the events after event number `since`. Absent if the system
     * provides no such reports.
     */
    look?(clientUrl: string, since: number, signal: AbortSignal): Promise<NodeReport>;
  }
}

const BUNDLE_MS = 600_000;
const IN_IMAGE = {
  bundle: '/opt/seaworthy/seaworthy-server.mjs',
  launcher: '/usr/local/bin/seaworthy-server',
};

export interface SeaworthyServerOptions {
  /** Default 500. */
  readonly electionTimeoutMs?: number;
  /** Default 100. */
  readonly heartbeatMs?: number;
  /** The program to start instead of the packaged daemon. */
  readonly program?: string;
  /** Additional command-line flags for the daemon. */
  readonly flags?: readonly string[];
  /** More environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** How the runner connects to the servers. Default: without TLS. */
  readonly reach?: ServerConnector;
  /** @internal Set if a node may start from a compile cache. The program of another release may lack one. */
  readonly usesCompileCache?: boolean;
  /** @internal See `keepsNetwork` in `ContainerSpec`. */
  readonly keepsNetwork?: boolean;
}

/** The daemon of `@seaworthy/kv-server`. */
export function seaworthyServer(options: SeaworthyServerOptions = {}): SystemUnderTest {
  const { electionTimeoutMs = 500, heartbeatMs = 100, flags: more = [], env = {} } = options;
  const { reach = PLAIN_CONNECTOR } = options;
  const launcher = options.usesCompileCache === true ? currentLauncher() : undefined;
  const flags = (context: NodeContext): readonly string[] => [
    ...['--node-id', context.id],
    ...['--cluster-id', context.clusterId],
    ...bootstrapFlags(context),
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
    clocks: 'wall-and-monotonic',
    command: (context) => ({
      argv: [process.execPath, options.program ?? launcher ?? packagedServer(), ...flags(context)],
      env: { ...clearedSettings(), ...env },
    }),
    ...(options.program !== undefined
      ? {}
      : {
          container: {
            // This is a getter because it may have to bundle the server, and a run without containers does not need
            // that.
            get image() {
              return { ...packagedImage(), target: 'chaos' };
            },
            clientPort: 7400,
            peerPort: 7500,
            dataDir: '/data',
            ...(options.keepsNetwork === true && { keepsNetwork: true }),
            command: (context) => ({
              argv: [
                'node',
                options.usesCompileCache === true ? IN_IMAGE.launcher : IN_IMAGE.bundle,
                ...flags(context),
              ],
              env,
            }),
          },
        }),
    status: (clientUrl, signal) => fetchStatus(reach, clientUrl, signal),
    look: async (clientUrl, since, signal) =>
      (await reach.getJson(new URL(`/v1/look?since=${since}`, clientUrl).href, signal)) as NodeReport,
    members: memberOperations(reach),
    checkLogs: checkRaftLogs,
  };
}

/**
 * Returns empty values for the `SEAWORTHY_*` variables of this process. A server would otherwise inherit them, and be
 * silently reconfigured.
 */
export function clearedSettings(): Record<string, string> {
  const names = Object.keys(process.env).filter((name) => name.startsWith('SEAWORTHY_'));
  return Object.fromEntries(names.map((name) => [name, '']));
}

/** The bootstrap flags of a node. A founding member's peer address comes from the `--cluster` list. */
function bootstrapFlags({ id, peers, join }: NodeContext): readonly string[] {
  if (join === undefined)
    return ['--cluster', [...peers].map(([peer, address]) => `${peer}=${address}`).join(',')];
  const way = join.length === 0 ? ['--wait-to-be-added'] : ['--join', join.join(',')];
  return [...way, '--advertise-peers', peers.get(id) ?? ''];
}

/** The directory of `@seaworthy/kv-server`, wherever it is installed. */
function serverPackage(): string {
  return dirname(createRequire(import.meta.url).resolve('@seaworthy/kv-server/package.json'));
}

let isOutdated: boolean | undefined;

/** The result is cached, so that a node always restarts with the same program. */
function isBundleOutdated(): boolean {
  return (isOutdated ??= hasOutdatedBundle(join(serverPackage(), '..', '..')));
}

/**
 * The launcher that starts the server from a compile cache. Undefined if the checkout lacks the launcher, or has
 * sources that are newer than it.
 */
function currentLauncher(): string | undefined {
  const launcher = join(serverPackage(), 'dist', 'command', 'launch.cjs');
  const isCurrent =
    existsSync(launcher) && !hasOutdatedBundle(join(serverPackage(), '..', '..'), 'dist/command/program.cjs');
  return isCurrent ? launcher : undefined;
}

export function packagedServer(): string {
  const root = serverPackage();
  const programs = [join(root, 'bundle', 'seaworthy-server.mjs'), join(root, 'dist', 'cli.js')];
  if (isBundleOutdated()) programs.shift();
  const found = programs.find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new ChaosError('environment_unavailable', `expected the server at ${programs.join(' or ')}`);
}

/** Runs a subcommand of the packaged server, such as `certs`. Fails with `environment_failed` unless it succeeds. */
export async function runServerCommand(...args: readonly string[]): Promise<void> {
  await runIn(LOCAL_SHELL, [process.execPath, packagedServer(), ...args]);
}

/**
 * Rebuilds the bundle if it is outdated, and returns whether it is now current. Bundling here takes seconds. Inside the
 * image build it would take minutes, and would need a package registry.
 */
function renewBundle(root: string, repository: string): boolean {
  if (!hasOutdatedBundle(repository)) return true;
  return runCommandSync([process.execPath, join(root, 'bundle.mjs')], { timeoutMs: BUNDLE_MS }).code === 0;
}

/**
 * The image is built from the bundled server. In a checkout without a current bundle, it is built from the whole
 * repository instead.
 */
function packagedImage(): { readonly dockerfile: string; readonly context: string } {
  const root = serverPackage();
  const [bundle, repository] = [join(root, 'bundle'), join(root, '..', '..')];
  const dockerfile = join(repository, 'docker', 'Dockerfile');
  const isWhole =
    (existsSync(join(bundle, 'Dockerfile')) && renewBundle(root, repository)) || !existsSync(dockerfile);
  return isWhole
    ? { dockerfile: join(bundle, 'Dockerfile'), context: bundle }
    : { dockerfile, context: repository };
}
