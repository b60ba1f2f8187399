import { appendFile, chmod, chown, mkdir, readdir, rm } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';

import { ChaosError } from '../../../errors.ts';
import { shimEnvironment } from '../controls/clock/clock-control.ts';
import type { DiskHost, NodeDisks } from '../controls/disk/node-disks.ts';
import { countFiles, emptiedLine } from '../emptied.ts';
import type { EnvironmentNode } from '../environment-node.ts';
import type { ProcessCount, Shutdown, WipeResult } from '../environment.ts';
import { describeExit, type ExitReporter } from '../process/exits/exit-reporter.ts';
import { ServerWatch } from '../process/exits/server-watch.ts';
import { findProgram, pathWithSbin } from '../find-program.ts';
import { endLastLine } from '../logs/log-ends.ts';
import { nodeActions, setUpNode } from '../node-actions.ts';
import { nodeContext, portsOf, tcpPortsOf } from '../node-context.ts';
import { NodeProcess, type CommandExit, type NodeLaunch } from '../process/node-process.ts';
import { HAS_PROC } from '../process/process-table.ts';
import { LOCAL_SHELL, type NodeHost, type Shell } from '../shell.ts';
import { stopSettingsOf } from '../stop-settings.ts';
import { asUser, type SystemUser } from '../system-user.ts';
import type { NodeActions, NodeCommand, NodeContext, SystemUnderTest } from '../system.ts';
import type { NodeVersions } from '../versions.ts';
import type { LocalNetwork } from './local-network.ts';
import type { NodeFolders } from './node-folders.ts';
import type { HookedNode, NodeHook } from './node-hook.ts';
import { findHolders } from './node-sockets.ts';
import { restrictingOption } from './restricting-option.ts';

/** What all nodes of a local cluster share. */
export interface LocalCluster {
  readonly system: SystemUnderTest;
  readonly versions: NodeVersions;
  readonly runId: string;
  readonly network: LocalNetwork;
  readonly folders: NodeFolders;
  readonly user: SystemUser | undefined;
  readonly disks: NodeDisks;
  readonly exits: ExitReporter;
  readonly hooks: readonly NodeHook[];
  /** The modules that a Node.js program loads first. */
  readonly preloads: readonly string[];
  /** Marks the programs of `actions`, so that they end with the run. */
  readonly markAction: Shell;
  /** Aborted when the environment stops; no node starts afterwards. */
  readonly stopped: AbortSignal;
}

/** The nodes that a node's command names. */
export interface Membership {
  readonly peers: readonly string[];
  /** The members through which it joins, unless it is a founding member. */
  readonly join?: readonly string[];
}

/**
 * A node name with its files and its process. These are kept when the node is replaced by a new node with the same
 * name.
 */
export class LocalNode implements EnvironmentNode, HookedNode {
  readonly id: string;
  readonly process: NodeProcess;
  readonly host: NodeHost;
  readonly user: SystemUser | undefined;
  readonly scratch: string;
  readonly logFile: string;
  readonly clockFile: string;
  readonly diskFile: string;
  membership: Membership;
  readonly #cluster: LocalCluster;
  readonly #servers: ServerWatch;
  #prepared: Promise<void> | undefined;
  #isSetUp = false;
  #starting: Promise<void> | undefined;

  constructor(id: string, membership: Membership, cluster: LocalCluster) {
    const { folders, network, user } = cluster;
    this.id = id;
    this.membership = membership;
    this.#cluster = cluster;
    this.host = network.host(id);
    this.user = user;
    this.scratch = folders.scratch;
    this.logFile = join(folders.logs, `${id}.log`);
    this.clockFile = join(folders.scratch, `${id}.clock.json`);
    this.diskFile = join(folders.scratch, `${id}.disk.json`);
    this.process = new NodeProcess(
      id,
      () => this.#launch(),
      this.logFile,
      (exit) => this.#report(exit),
    );
    this.#servers = new ServerWatch(
      {
        id,
        listeners: () => Promise.resolve(network.listeners(id)),
        pids: () => this.host.pids(),
        // Without `/proc`, the runner may not see a daemon, so only the command is watched.
        isCommandWatched: () => this.process.commandRuns || !HAS_PROC,
        log: () => Promise.resolve(this.process.logTail.take()),
      },
      cluster.exits,
    );
  }

  get dataDir(): string {
    const { disks, folders } = this.#cluster;
    return disks.dataDir(this.id) ?? join(folders.data, this.id);
  }

  get diskHost(): DiskHost {
    return {
      machine: LOCAL_SHELL,
      pids: () => Promise.resolve(this.process.pids()),
      plain: () => ({ shell: LOCAL_SHELL, directory: this.dataDir }),
      tail: (lines) => ['tail', '-n', String(lines), this.logFile],
    };
  }

  get actions(): NodeActions {
    return nodeActions((argv) => this.#cluster.markAction(this.#enter(argv)), this.dataDir);
  }

  /** Whether it runs and is not paused. */
  get isAwake(): boolean {
    return this.process.running && !this.process.paused;
  }

  /**
   * The processes that listen on the node's TCP ports, or all processes of a node without ports. Undefined if the node
   * has only UDP ports, or if the kernel does not provide this information.
   */
  async servers(): Promise<readonly number[] | undefined> {
    const { network, system } = this.#cluster;
    if (portsOf(system, this.id).length === 0) return this.process.pids();
    const listeners = network.listeners(this.id);
    if (listeners === undefined || tcpPortsOf(system, this.id).length === 0) return undefined;
    return await findHolders(listeners, this.process.pids()).catch(() => undefined);
  }

  command(): NodeCommand {
    return this.#cluster.versions.command(this.#context());
  }

  async checkVersions(): Promise<void> {
    await this.#cluster.versions.checkPrograms(
      this.#context(),
      ({ argv: [program = ''], env }) => findProgram(program, env?.['PATH'] ?? pathWithSbin()) !== undefined,
    );
  }

  /** Sets the node up first if it has no data. */
  async restart(): Promise<void> {
    await (this.#starting ??= this.#start().finally(() => (this.#starting = undefined)));
  }

  async kill(): Promise<void> {
    await this.remove('crash');
  }

  /** SIGKILL. With `crash`, the node is caught in the middle of its work, as a fault needs it. */
  async remove(how: 'kill' | 'crash' = 'kill'): Promise<void> {
    await this.#servers.finish();
    await this.#cluster.disks.thaw(this.id);
    await this.process[how]();
    // An exit just before the kill may have begun another watch.
    this.#servers.cancel();
    await this.#cluster.network.setRunning(this.id, false);
  }

  async shutDown(signal?: AbortSignal): Promise<Shutdown> {
    await this.#servers.finish();
    const shutdown = await this.process.end(stopSettingsOf(this.#cluster.system), signal);
    this.#servers.cancel();
    await this.#cluster.network.setRunning(this.id, false);
    return shutdown;
  }

  async pause(): Promise<void> {
    await this.process.pause();
  }

  async resume(): Promise<void> {
    this.process.resume();
  }

  async processes(): Promise<ProcessCount | undefined> {
    return this.process.count();
  }

  async listens(): Promise<boolean> {
    const { system, network } = this.#cluster;
    if (portsOf(system, this.id).length === 0) return this.process.running;
    // If processes cannot be listed, a server may still be running unnoticed after its command has exited.
    const mayRun = this.process.running || this.process.count() === undefined;
    return mayRun && (await network.listens(this.id, 'first port'));
  }

  async empty(): Promise<WipeResult> {
    await this.remove();
    await this.#readyDataDir();
    const before = await countFiles(this.dataDir);
    // The folder itself may be a mount point.
    for (const name of await readdir(this.dataDir))
      await rm(join(this.dataDir, name), { recursive: true, force: true });
    await this.#cluster.disks.sync(this.id);
    this.#isSetUp = false;
    await appendFile(this.logFile, emptiedLine(this.id));
    return { before, after: await countFiles(this.dataDir) };
  }

  async #start(): Promise<void> {
    const { system, network, stopped } = this.#cluster;
    if (this.process.running) return;
    await this.#servers.finish();
    stopped.throwIfAborted();
    await this.#readyDataDir();
    if (!this.#isSetUp) {
      await setUpNode(system, this.#context(), this.actions);
      await this.#cluster.disks.sync(this.id);
    }
    this.#isSetUp = true;
    stopped.throwIfAborted();
    endLastLine(this.logFile);
    await this.process.start();
    this.#servers.begin();
    await network.setRunning(this.id, true);
  }

  #report({ hasSurvivors, ...end }: CommandExit): void {
    // The watch would report this exit a second time.
    if (hasSurvivors) this.#servers.begin();
    else this.#servers.cancel();
    const exit = { node: this.id, ...end };
    this.#cluster.exits.report({
      ...exit,
      description: describeExit(exit),
      log: this.process.logTail.take(),
    });
  }

  async #readyDataDir(): Promise<void> {
    await this.#cluster.disks.create(this.id);
    await mkdir(this.dataDir, { recursive: true });
    await (this.#prepared ??= this.#prepare());
    for (const hook of this.#cluster.hooks) await hook.beforeStart?.(this);
  }

  async #prepare(): Promise<void> {
    const { hooks, system, user } = this.#cluster;
    for (const hook of hooks) await hook.prepare?.(this);
    // PostgreSQL refuses a data directory that others can read.
    if (system.ports !== undefined) await chmod(this.dataDir, 0o700);
    if (user === undefined) return;
    // The user must own the log file too, because a program that logs to /dev/stderr reopens that file.
    await appendFile(this.logFile, '');
    for (const path of [this.dataDir, this.logFile]) await chown(path, user.uid, user.gid);
  }

  #context(): NodeContext {
    const { system, runId, network } = this.#cluster;
    const { id, dataDir, membership } = this;
    return nodeContext({
      system,
      clusterId: runId,
      dataDir,
      clientUrl: network.address(id).clientUrl,
      self: network.listenAt(id),
      nodes: membership.peers.map((to) => network.locate({ from: id, to })),
      join: membership.join?.map((to) => network.locate({ from: id, to })),
    });
  }

  #launch(): NodeLaunch {
    const { system, hooks } = this.#cluster;
    const { argv, env } = this.command();
    const isDescribed = system.ports !== undefined;
    const ours = this.#variables();
    const variables: Record<string, string> = {
      ...ours,
      ...(isDescribed && { PATH: pathWithSbin() }),
      ...env,
    };
    // The command's own options are added to the runner's modules, unless they would forbid loading these.
    const [modules, own] = [ours['NODE_OPTIONS'], env?.['NODE_OPTIONS']];
    if (modules !== undefined && own !== undefined && restrictingOption(argv, own) === undefined)
      variables['NODE_OPTIONS'] = `${modules} ${own}`;
    for (const hook of hooks) Object.assign(variables, hook.variables?.(this, env));
    return {
      argv,
      env: variables,
      cwd: isDescribed ? this.dataDir : undefined,
      wrap: ([program = '', ...args]) => {
        const path = variables['PATH'] ?? process.env['PATH'] ?? '';
        // Check here, because behind a wrapper command a missing program would show up only as an exit code.
        if (process.platform !== 'win32' && findProgram(program, path) === undefined)
          throw new ChaosError(
            'environment_failed',
            `the program ${program} was not found, or is not executable`,
          );
        return this.#wrap([
          isDescribed && basename(program) !== program ? resolve(program) : program,
          ...args,
        ]);
      },
    };
  }

  #wrap(argv: readonly string[]): readonly string[] {
    const { hooks } = this.#cluster;
    const inside = hooks.reduce((command, hook) => hook.wrapInside?.(this, command) ?? command, argv);
    return hooks.reduce((command, hook) => hook.wrapOutside?.(this, command) ?? command, this.#enter(inside));
  }

  #enter(argv: readonly string[]): readonly string[] {
    const identity = this.user === undefined ? LOCAL_SHELL : asUser(this.user);
    return this.#cluster.network.enter(this.id)(identity(argv));
  }

  #variables(): Readonly<Record<string, string>> {
    const { system, network, preloads } = this.#cluster;
    const [shim, ...more] = preloads;
    if (system.runtime !== 'node' || shim === undefined) return network.variables(this.id);
    return {
      ...shimEnvironment(this.clockFile, shim, more),
      ...network.variables(this.id),
      CHAOS_DISK_FILE: this.diskFile,
    };
  }
}
