import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';

import { systemClock } from '@seaworthy/core';
import type { Logger } from 'pino';

import { configurationHelp, readConfiguration, type Configuration } from '../../config/configuration.ts';
import { MembershipError } from '../../members/errors.ts';
import { startServer, type KvServer } from '../../server/kv-server.ts';
import { formatAddress } from '../../util/address.ts';
import type { Warning } from '../../util/warning.ts';
import { VERSION } from '../../version.ts';
import { EXIT, exitCodeOf } from '../exit-codes.ts';
import { AuditFile } from './audit-file.ts';
import { availableMemory } from './available-memory.ts';
import { findNodes } from './find-nodes.ts';
import { collectUnderPressure, giveMemoryBack, tuneHeap } from './heap.ts';
import { createLogger, logEvent } from './logger.ts';

/** Docker kills a container 10 s after it asked it to stop. */
const STOP_MS = 8000;
/** A little more than members of a cluster wait between two attempts to reach one that they lack. */
const PEER_DETECTION_MS = 1200;
/** Ends that an operator can do something about: a port in use, a directory without permission. */
const OPERATORS: ReadonlySet<number> = new Set([EXIT.configuration, EXIT.data, EXIT.address, EXIT.directory]);
const SIGNAL_NUMBERS = { SIGINT: 2, SIGTERM: 15 } as const;

/** `seaworthy-server run`: one node, until it is told to stop. Resolves with an exit code, or ends the process. */
export async function run(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) return say(configurationHelp());
  if (argv.includes('--version')) return say(`${VERSION}\n`);
  const print = '--print-config';
  const result = readConfiguration({
    argv: argv.filter((word) => word !== print),
    env: process.env,
    hostname: hostname(),
    memoryBytes: availableMemory(),
    readFile: (path) => readFileSync(path, 'utf8'),
  });
  if (!result.ok) {
    process.stderr.write(
      `seaworthy-server: invalid configuration\n${result.mistakes.map((it) => `  ${it}\n`).join('')}`,
    );
    return EXIT.configuration;
  }
  if (argv.includes(print)) return say(`${JSON.stringify(result.effective, null, 2)}\n`);
  tuneHeap();
  giveMemoryBack(systemClock);
  collectUnderPressure(systemClock, result.configuration.memoryBytes ?? Infinity);
  return await new Daemon(result.configuration, result.warnings).run();
}

function say(text: string): number {
  process.stdout.write(text);
  return EXIT.ok;
}

/** The process around a server: what it logs, and how it ends. */
class Daemon {
  readonly #configuration: Configuration;
  readonly #logger: Logger;
  #server: KvServer | null = null;
  #end: (exitCode: number) => void = () => undefined;
  #stopping = false;
  #reopen: () => void = () => undefined;

  constructor(configuration: Configuration, warnings: readonly string[]) {
    this.#configuration = configuration;
    this.#logger = createLogger(configuration, systemClock);
    for (const warning of warnings) this.#logger.warn(warning);
  }

  async run(): Promise<number> {
    const ended = new Promise<number>((resolve) => (this.#end = resolve));
    process.on('unhandledRejection', (error) => this.#die('unhandled promise rejection', error));
    process.on('uncaughtException', (error) => this.#die('uncaught exception', error));
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => this.#onSignal(signal));
    process.on('SIGHUP', () => this.#onHangUp());
    // Whoever started this process with a channel is gone, and with it whoever would have stopped it.
    process.on('disconnect', () => void this.#stop('the parent process has exited'));
    try {
      await this.#start();
    } catch (error) {
      this.#explain('the server could not start', error);
      return exitCodeOf(error);
    }
    return await ended;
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
      ...options
    } = this.#configuration;
    this.#logger.info({ version: VERSION, data: options.dataDirectory }, 'starting');
    const audit = auditLog === null ? null : this.#openAudit(auditLog);
    const server = await startServer({
      ...options,
      ...(audit === null ? {} : { audit: { write: (record) => audit.write(record), reads } }),
      ...(this.#portIsOpen() ? {} : { advertiseClients }),
      ...(discover === null
        ? {}
        : { discover: { expect: discover.expect, find: () => findNodes(discover.at) } }),
      ...(join === null ? {} : { join: join.map(formatAddress) }),
      ...(repair === null ? {} : { repair }),
      settings,
      limits,
      peerDetectionMs: PEER_DETECTION_MS,
      clock: systemClock,
      onEvent: (event) => logEvent(this.#logger, systemClock, event),
      onWarning: (warning) => this.#warn(warning),
      onRemoved: () => void this.#stop('this node was removed from its cluster'),
      onFailure: (error) => this.#die('the node failed and cannot continue', error),
    });
    this.#server = server;
    const { clientUrl, peerAddress } = server;
    this.#logger.info({ clients: clientUrl, peers: formatAddress(peerAddress) }, 'serving');
    process.send?.({ serving: clientUrl });
  }

  #openAudit(path: string): AuditFile {
    const audit = new AuditFile(path, (dropped, reason) =>
      this.#logger.error({ dropped, reason }, 'lines are missing in the audit log'),
    );
    this.#reopen = () => audit.reopen();
    return audit;
  }

  /** Port 0 becomes a real one when the server listens, which then is the one to advertise. */
  #portIsOpen(): boolean {
    return this.#configuration.advertiseClients.endsWith(':0');
  }

  #warn({ component, code, message, error }: Warning): void {
    // As every new cluster does.
    if (code === 'waiting') return this.#logger.info(message);
    this.#logger.warn({ component, code, ...(error === undefined ? {} : { err: error }) }, message);
  }

  /** Without a terminal that could have hung up, it asks to begin new files. */
  #onHangUp(): void {
    if (process.stdout.isTTY) return void this.#stop('SIGHUP');
    try {
      this.#reopen();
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
    systemClock.schedule(STOP_MS, () =>
      this.#die('shutdown took too long', new Error(`more than ${STOP_MS} ms`)),
    );
    await this.#server?.stop();
    this.#logger.info('stopped');
    this.#end(EXIT.ok);
  }

  #die(message: string, error: unknown): void {
    this.#explain(message, error);
    process.exit(exitCodeOf(error));
  }

  /** What an operator did, and can undo, is told without a stack. */
  #explain(message: string, error: unknown): void {
    if (error instanceof MembershipError) this.#logger.fatal({ code: error.code }, error.message);
    else if (error instanceof Error && OPERATORS.has(exitCodeOf(error)))
      this.#logger.fatal({ err: withoutStack(error) }, message);
    else this.#logger.fatal({ err: error }, message);
  }
}

function withoutStack(error: Error): Readonly<Record<string, unknown>> {
  const why: string[] = [];
  for (let cause: unknown = error; cause instanceof Error; cause = cause.cause) why.push(cause.message);
  return { type: error.name, message: why.join(': '), ...('code' in error ? { code: error.code } : {}) };
}
