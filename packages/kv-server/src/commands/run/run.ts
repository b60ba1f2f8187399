import type { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { getHeapStatistics } from 'node:v8';

import { Headroom } from '../../admission/headroom.ts';
import { systemClock } from '@seaworthy/core';
import { redactedJson } from '@seaworthy/core/internal';
import {
  every,
  formatAddress,
  MembershipError,
  peerDetectionMsAt,
  within,
  type ObsoleteData,
  type Orchestration,
  type Warning,
} from '@seaworthy/replica/internal';
import type { Logger } from 'pino';

import { useLightResponses } from '../../api/listener/request-listener.ts';
import { configurationHelp } from '../../config/configuration-help.ts';
import {
  readConfiguration,
  type Configuration,
  type ConfigurationResult,
} from '../../config/configuration.ts';
import { AHEAD_OF_CLOCK } from '../../machine/entries/succession.ts';
import { assertServerDirectory } from '../../server/directory-kind.ts';
import type { KvServer } from '../../server/kv-server.ts';
import { availableMemory } from '../../util/memory-limit.ts';
import { usedBytes } from '../../util/used-bytes.ts';
import { VERSION } from '../../version.ts';
import { EXIT, exitCodeOf, hasCause, isRepairableDamage } from '../exit-codes.ts';
import { cancelRecovery, recoverIfRequested } from '../recover/deferred-recovery.ts';
import { AuditFile } from './audit-file.ts';
import { findNodes } from './find-nodes.ts';
import {
  CHECK_MS,
  collectUnderPressure,
  giveMemoryBack,
  heapOf,
  shrinkYoungGeneration,
  tuneHeap,
  type PressureChecks,
} from './heap.ts';
import { LimitMonitor } from './limit-monitor.ts';
import { createLogger, logEvent } from './logger.ts';
import { assertHostNotRenamed } from './renamed-host.ts';
import { finishRetirement, retireData } from './retire-data.ts';
import { startOrRestore } from './start-or-restore.ts';
import { StatefulSet } from './stateful-set.ts';

/** The shutdown deadline. Docker kills a container 10 s after SIGTERM. */
const STOP_MS = 8000;
const MAX_UNTUNED_MS = 2000;
/** Exit codes for problems that an operator can fix, such as a port in use or an unwritable directory. */
const OPERATOR_ERRORS: ReadonlySet<number> = new Set([
  EXIT.configuration,
  EXIT.data,
  EXIT.address,
  EXIT.directory,
]);
const REMOVED = 'this node was removed from its cluster';
const NOT_STARTED = 'the server could not start';
const OF_ANOTHER_NODE =
  'If the data belongs to this node, set --node-id to the name under which it was written. The default is the host name, which changes when a container is recreated. Otherwise choose another --data-dir';
const SIGNAL_NUMBERS = { SIGINT: 2, SIGTERM: 15 } as const;

/** `seaworthy-server run`: runs one node until it is told to stop. Resolves with an exit code, or ends the process. */
export async function run(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) return say(configurationHelp());
  if (argv.includes('--version')) return say(`${VERSION}\n`);
  const print = '--print-config';
  const result = readConfiguration({
    argv: argv.filter((word) => word !== print),
    env: process.env,
    hostname: hostname(),
    memoryBytes: availableMemory(),
    readFile: (path) => readFileSync(path),
  });
  if (!result.ok) {
    process.stderr.write(
      `seaworthy-server: invalid configuration\n${result.mistakes.map((it) => `  ${it}\n`).join('')}`,
    );
    return EXIT.configuration;
  }
  if (argv.includes(print)) return say(`${redactedJson(result.effective, 2)}\n`);
  useLightResponses();
  return await new Daemon(result).run();
}

function say(text: string): number {
  process.stdout.write(text);
  return EXIT.ok;
}

/** The process around a server: logging, signals and shutdown. */
class Daemon {
  readonly #configuration: Configuration;
  readonly #logger: Logger;
  readonly #headroom: Headroom;
  readonly #limitMonitor: LimitMonitor;
  readonly #pressureChecks: PressureChecks;
  /** Whether the data directory is the default one of a node that is named after its host. */
  readonly #followsHostName: boolean;
  #server: KvServer | null = null;
  readonly #exitCode = Promise.withResolvers<number>();
  #stopping = false;
  #audit: AuditFile | null = null;

  constructor({ configuration, effective, warnings }: ConfigurationResult & { readonly ok: true }) {
    this.#configuration = configuration;
    this.#followsHostName = effective['data-dir']?.from === 'default' && configuration.nodeId === hostname();
    this.#logger = createLogger(configuration, systemClock);
    for (const warning of warnings) this.#logger.warn(warning);
    const headroom = new Headroom(systemClock, configuration.memoryBytes);
    this.#headroom = headroom;
    const heapLimitBytes = getHeapStatistics().heap_size_limit;
    this.#limitMonitor = new LimitMonitor({
      configuration,
      effective,
      headroom,
      heapLimitBytes,
      logger: this.#logger,
    });
    const refusals = (): number => this.#server?.service.memoryGuard.refusals ?? 0;
    this.#pressureChecks = collectUnderPressure(systemClock, headroom, heapOf(headroom), refusals);
  }

  async run(): Promise<number> {
    process.on('unhandledRejection', (error) => this.#die('unhandled promise rejection', error));
    process.on('uncaughtException', (error) => this.#die('uncaught exception', error));
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => this.#onSignal(signal));
    process.on('SIGHUP', () => this.#onHangUp());
    // The IPC channel closed: the parent that would have stopped this process is gone.
    process.on('disconnect', () => void this.#stop('the parent process has exited'));
    this.#startChecks();
    const started = this.#start();
    void this.#tuneAfter(started);
    try {
      await started;
    } catch (error) {
      this.#explain(
        hasCause(error, 'wrong_node') ? `${NOT_STARTED}. ${OF_ANOTHER_NODE}` : NOT_STARTED,
        error,
      );
      return exitCodeOf(error);
    }
    // This hook also runs in an idle process, because the pressure checks keep sampling the memory.
    this.#headroom.refreshLimit = () => {
      this.#limitMonitor.see(availableMemory());
      this.#server?.reportMemory();
    };
    return await this.#exitCode.promise;
  }

  /**
   * Starts periodic checks. Polling is needed because there is no event for garbage, nor for a file that `recover` has
   * written.
   */
  #startChecks(): void {
    const checkGarbage = giveMemoryBack(() => usedBytes() - (this.#server?.storeBytes ?? 0));
    const checkYoungGeneration = shrinkYoungGeneration();
    every(systemClock, CHECK_MS, () => {
      checkGarbage();
      checkYoungGeneration();
      this.#dropNeedlessRecovery();
    });
  }

  /**
   * Once any V8 flag has changed, V8 rejects compile caches, including that of Node.js itself. The heap is therefore
   * tuned only after the startup code has run, or after a timeout if recovery takes long.
   */
  async #tuneAfter(started: Promise<void>): Promise<void> {
    const ready = started.then(() => this.#server?.ready()).catch(() => undefined);
    await within(systemClock, MAX_UNTUNED_MS, ready);
    // The launcher of the bundle saves its compile cache at this event.
    (process as EventEmitter).emit('seaworthy:loaded');
    tuneHeap();
  }

  async #start(): Promise<void> {
    const {
      settings,
      limits,
      advertiseClients,
      logLevel: _level,
      logFormat: _format,
      auditLog,
      auditReads: reads,
      discover,
      join,
      repair,
      statefulSet,
      ...options
    } = this.#configuration;
    this.#logger.info({ version: VERSION, data: options.dataDirectory }, 'starting');
    await this.#prepareDirectory();
    const audit = auditLog === null ? null : (this.#audit ??= this.#openAudit(auditLog));
    const server = await startOrRestore(this.#logger, {
      ...options,
      ...(audit === null
        ? {}
        : { audit: { write: (record) => audit.write(record), failure: () => audit.failure(), reads } }),
      ...(this.#hasEphemeralPort() ? {} : { advertiseClients }),
      ...(discover === null
        ? {}
        : { discover: { expect: discover.expect, find: () => findNodes(discover.at) } }),
      ...(join === null ? {} : { join: join.map(formatAddress) }),
      ...(repair === null ? {} : { repair }),
      orchestration: this.#orchestration(),
      settings,
      limits,
      peerDetectionMs: peerDetectionMsAt(options.listenPeers, options.electionTimeoutMs),
      clock: systemClock,
      headroom: this.#headroom,
      delaysCommits: true,
      onEvent: (event) => {
        logEvent(this.#logger, systemClock, event);
        if (event.type === 'progress') this.#pressureChecks.onWork();
        if (event.type === 'role') this.#dropNeedlessRecovery();
      },
      onWarning: (warning) => this.#warn(warning),
      onRemoved: () => {
        // Do not exit in a pod, because Kubernetes would only restart the container.
        if (statefulSet === undefined) void this.#stop(REMOVED);
        else this.#logger.info(REMOVED);
      },
      onFailure: (error) => this.#onFailure(error),
    });
    this.#server = server;
    const { clientUrl, peerAddress } = server;
    this.#logger.info({ clients: clientUrl, peers: formatAddress(peerAddress) }, 'serving');
    process.send?.({ serving: clientUrl });
  }

  /** Finishes the work that an earlier run, or `recover`, has left for this start. */
  async #prepareDirectory(): Promise<void> {
    const { dataDirectory } = this.#configuration;
    if (this.#followsHostName) await assertHostNotRenamed(this.#configuration);
    await assertServerDirectory(dataDirectory);
    await finishRetirement(dataDirectory);
    const report = await recoverIfRequested(dataDirectory);
    if (report === 'outdated')
      this.#logger.warn(
        'the recovery requested with --at-next-start is skipped, because the log has changed since the request',
      );
    else if (report?.recovered)
      this.#logger.warn(
        { identity: report.recovered.identity },
        `recovered a new cluster. ${report.missing}`,
      );
    if (report !== 'outdated' && report?.recovered?.isAheadOfClock === true)
      this.#logger.warn(AHEAD_OF_CLOCK);
  }

  /**
   * Cancels a requested recovery once the cluster has a leader. The log of an idle cluster does not change, so the
   * request would otherwise stay valid. After a crash, it would then create a second cluster beside the working
   * cluster.
   */
  #dropNeedlessRecovery(): void {
    const hasLeader = (this.#server?.node?.status().leader ?? null) !== null;
    if (hasLeader && cancelRecovery(this.#configuration.dataDirectory))
      this.#logger.warn('this node will not recover at its next start, because its cluster has a leader');
  }

  #orchestration(): Orchestration | undefined {
    const { statefulSet } = this.#configuration;
    if (statefulSet === undefined) return undefined;
    return {
      orchestrator: new StatefulSet(statefulSet.name, statefulSet.access),
      onObsolete: (data) =>
        void this.#rejoin(data).catch((error: unknown) => this.#die('the node could not join again', error)),
    };
  }

  /**
   * Restarts the server without its data. The restart happens within this process, because Kubernetes would delay a
   * restart of the container.
   */
  async #rejoin(data: ObsoleteData): Promise<void> {
    await this.#server?.stop();
    if (this.#stopping) return;
    this.#server = null;
    const folder = await retireData(this.#configuration.dataDirectory, data);
    this.#logger.warn(
      { ...data, folder },
      'this node has moved its old data aside, and joins as a new member',
    );
    await this.#start();
  }

  #openAudit(path: string): AuditFile {
    return new AuditFile(path, (dropped, reason) =>
      this.#logger.error({ dropped, reason }, 'lines are missing in the audit log'),
    );
  }

  /** Whether the port is 0. The server then advertises the port that it is assigned when it listens. */
  #hasEphemeralPort(): boolean {
    return this.#configuration.advertiseClients.endsWith(':0');
  }

  #warn({ component, code, message, error }: Warning): void {
    // Waiting for peers is normal in a new cluster.
    if (code === 'waiting') return this.#logger.info(message);
    this.#logger.warn({ component, code, ...(error === undefined ? {} : { err: error }) }, message);
  }

  /** If the server runs on a terminal, SIGHUP stops it. Otherwise SIGHUP reopens the audit log. */
  #onHangUp(): void {
    if (process.stdout.isTTY) return void this.#stop('SIGHUP');
    try {
      this.#audit?.reopen();
    } catch (error) {
      this.#logger.error({ err: error }, 'the audit log could not be reopened; the old file stays in use');
    }
  }

  #onSignal(signal: keyof typeof SIGNAL_NUMBERS): void {
    if (this.#stopping || this.#server === null) {
      this.#logger.warn({ signal }, 'exiting immediately');
      process.exit(this.#stopping ? 128 + SIGNAL_NUMBERS[signal] : EXIT.ok);
    }
    void this.#stop(signal);
  }

  async #stop(reason: string): Promise<void> {
    if (this.#stopping) return;
    this.#stopping = true;
    this.#logger.info({ reason }, 'stopping');
    const { shutdownDelayMs = 0, shutdownWaitMs = 0 } = this.#configuration;
    const limitMs = STOP_MS + shutdownDelayMs + shutdownWaitMs;
    systemClock.schedule(limitMs, () =>
      this.#die('shutdown took too long', new Error(`more than ${limitMs} ms`)),
    );
    this.#dropNeedlessRecovery();
    await this.#server?.stop();
    this.#logger.info('stopped');
    this.#exitCode.resolve(EXIT.ok);
  }

  /**
   * Exits after a failure. The exit code asks for a restart only if a running node has found repairable damage. If the
   * damage was found during the start and could not be repaired, another start would not help.
   */
  #onFailure(error: Error): void {
    const voters = this.#server?.node?.status().voters.length ?? 0;
    const repairs = voters > 1 && this.#configuration.repair !== false;
    if (!repairs || !isRepairableDamage(error))
      return this.#die('the node failed and cannot continue', error);
    this.#explain('the node read damaged data; start it again, and it repairs itself', error);
    process.exit(EXIT.repairable);
  }

  #die(message: string, error: unknown): void {
    this.#explain(message, error);
    process.exit(exitCodeOf(error));
  }

  /** Logs a fatal error, without a stack trace if the operator can fix its cause. */
  #explain(message: string, error: unknown): void {
    if (error instanceof MembershipError) this.#logger.fatal({ code: error.code }, error.message);
    else if (error instanceof Error && OPERATOR_ERRORS.has(exitCodeOf(error)))
      this.#logger.fatal({ err: withoutStack(error) }, message);
    else this.#logger.fatal({ err: error }, message);
  }
}

function withoutStack(error: Error): Readonly<Record<string, unknown>> {
  const why: string[] = [];
  for (let cause: unknown = error; cause instanceof Error; cause = cause.cause) why.push(cause.message);
  return { type: error.name, message: why.join(': '), ...('code' in error ? { code: error.code } : {}) };
}
