import { randomBytes } from 'node:crypto';
import { copyFile, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { createClient, type Client, type ClientTlsOptions } from '@seaworthy/client';

import { ChaosError, messageOf } from '../../errors.ts';
import type { MakeClient } from '../../runner/clients/client.ts';
import type { Environment, NodeAddress } from '../../runner/environment/environment.ts';
import { removeFolderAtExit } from '../../runner/environment/process/cleanup/remove-at-exit.ts';
import type { NodeCommand, NodeContext, SystemUnderTest } from '../../runner/environment/system.ts';
import type { Nemesis, NemesisContext } from '../../runner/nemesis/interface/nemesis.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { retry } from '../../util/retry.ts';
import { findBackupProblem } from './backup-check.ts';
import { Balancer } from './balancer.ts';
import { ADMIN, Certificates, PEER_NAME, shownAt } from './certificates.ts';
import { RolloutClient } from './rollout-client.ts';
import { CLIENTS, encrypted, TlsUpgradeConnector } from './tls-upgrade-connector.ts';

/** Where containers mount the folder that holds the certificates and the older release. */
const FOLDER_THERE = '/operators';
const OLDER = 'older.mjs';
/** No workload uses this key. */
const BEFORE_BACKUP = 'operators/before-backup';
/** The time limit for retrying a task. Faults may delay a task, but every fault ends within this time. */
const TIMEOUT_MS = 60_000;
const POLL_MS = 200;
const PAUSE_MS = 1000;
const BETWEEN_BACKUPS_MS = 3000;
/** The maximum number of failed requests that are reported. */
const MAX_REPORTED = 5;

/** A node's stage in the TLS rollout: as started, accepting both plain and TLS connections, or TLS only. */
type RolloutStage = 'as it began' | 'taking both' | 'encrypted';

export interface OperatorsOptions {
  /** The system that all nodes run after the upgrade. It must connect to its nodes through `connector`. */
  readonly system: SystemUnderTest;
  readonly connector: TlsUpgradeConnector;
  /** The single-file program of an older release, on which the cluster starts. Default: the program of `system`. */
  readonly older?: string | undefined;
  /** The time limit of the run. */
  readonly timeLimitMs: number;
}

/**
 * A nemesis that performs routine operations under client load, and possibly alongside other faults. It begins with a
 * rolling restart, which is an upgrade if the cluster started on an older release. Next it turns on TLS and access
 * control. For the rest of the run it renews certificates and changes users, roles and tokens. Once users exist, it
 * also takes backups through a load balancer.
 */
export class Operators implements Nemesis {
  readonly names = ['operators'];
  readonly system: SystemUnderTest;
  readonly #connector: TlsUpgradeConnector;
  readonly #older: string | undefined;
  readonly #timeLimitMs: number;
  readonly #stages = new Map<string, RolloutStage>();
  readonly #clients: RolloutClient[] = [];
  readonly #failures: string[] = [];
  #folder = '';
  #cancelRemoval: (() => void) | undefined;
  #certificates = new Certificates('');
  #ca = '';
  #tasks = 0;
  #isDone = false;
  #problem: string | null = null;
  #formerToken: string | null = null;

  constructor({ system, connector, older, timeLimitMs }: OperatorsOptions) {
    this.#timeLimitMs = timeLimitMs;
    this.#connector = connector;
    this.#older = older;
    const { container } = system;
    this.system = {
      ...system,
      command: (context) => this.#command(context, system, this.#folder),
      ...(container === undefined
        ? {}
        : {
            container: {
              ...container,
              command: (context: NodeContext) => this.#command(context, container, FOLDER_THERE),
            },
          }),
    };
  }

  /** Creates certificates in a folder of the run, and returns a system that uses them. */
  async prepare(directory: string, nodes: readonly string[]): Promise<SystemUnderTest> {
    this.#folder = join(directory, 'operators');
    await mkdir(this.#folder);
    this.#cancelRemoval = removeFolderAtExit(this.#folder);
    this.#certificates = new Certificates(this.#folder);
    if (this.#older !== undefined) await copyFile(this.#older, join(this.#folder, OLDER));
    await this.#certificates.make(nodes, ['--client', ADMIN]);
    this.#ca = await this.#certificates.authority();
    const { container } = this.system;
    const folder = { here: this.#folder, there: FOLDER_THERE };
    return container === undefined ? this.system : { ...this.system, container: { ...container, folder } };
  }

  readonly makeClient: MakeClient = () => {
    const client = new RolloutClient({
      connector: this.#connector,
      ca: this.#ca,
      onFailure: (what) => this.#failures.push(what),
    });
    this.#clients.push(client);
    return client;
  };

  async run(context: NemesisContext): Promise<void> {
    try {
      await this.#work(context);
    } catch (error) {
      this.#problem = messageOf(error);
    }
  }

  /** Cleans up after the nodes have stopped, and returns the problems found. */
  async tearDown(): Promise<readonly string[]> {
    this.#connector.close();
    await rm(this.#folder, { recursive: true, force: true });
    this.#cancelRemoval?.();
    const shown = this.#failures.slice(0, MAX_REPORTED).join('; ');
    return [
      ...(this.#problem === null ? [] : [`the operators failed: ${this.#problem}`]),
      ...(this.#isDone ? [] : ['the operators did not finish their work']),
      ...(shown === '' ? [] : [`${this.#failures.length} requests failed permanently: ${shown}`]),
    ];
  }

  #command(
    context: NodeContext,
    system: { command(context: NodeContext): NodeCommand },
    folder: string,
  ): NodeCommand {
    const stage = this.#stages.get(context.id) ?? 'as it began';
    if (stage === 'as it began') {
      const { argv, ...rest } = system.command(context);
      return { argv: this.#older === undefined ? argv : argv.with(1, `${folder}/${OLDER}`), ...rest };
    }
    const { argv, ...rest } = system.command({ ...context, clientUrl: encrypted(context.clientUrl) });
    const tls = ['--tls-dir', `${folder}/current/${context.id}`, '--peer-tls-name', PEER_NAME];
    return { argv: [...argv, ...tls, ...(stage === 'taking both' ? ['--tls-optional'] : [])], ...rest };
  }

  async #work(context: NemesisContext): Promise<void> {
    const { environment, signal } = context;
    const { nodes } = environment;
    for (const node of nodes) await this.#replace(context, node, 'taking both');
    if (this.#isInterrupted(context)) return;
    const credentials = { ca: this.#ca, ...(await this.#certificates.ofAdmin()) };
    const endpoints = nodes.map(({ clientUrl }) => encrypted(clientUrl));
    const admin = createClient({ endpoints, tls: credentials });
    const finished = new AbortController();
    let backups = Promise.resolve();
    try {
      await this.#record(context, 'access', 'users and their roles are created', () => this.#addUsers(admin));
      backups = this.#backUpUntil(context, endpoints, credentials, finished.signal).catch(
        (error: unknown) => {
          this.#problem ??= messageOf(error);
        },
      );
      await this.#record(context, 'access', 'clients begin to use TLS and their user', async () => {
        this.#connector.encrypt(credentials);
        await retryUntilDeadline(async () => {
          if (!this.#clients.every(({ isUpToDate }) => isUpToDate))
            throw new Error('some clients do not use TLS and their user yet');
        });
      });
      for (const node of nodes) await this.#replace(context, node, 'encrypted');
      if (this.#isInterrupted(context)) return;
      await this.#record(context, 'access', 'access control is turned on', async () => {
        await retryUntilDeadline(() => admin.access.enable());
      });
      for (let turn = 0; turn === 0 || !signal.aborted; turn++) {
        await this.#record(context, 'certificates', 'all certificates are renewed', () => this.#renew(nodes));
        await this.#record(context, 'access', 'roles, users and tokens are changed', () =>
          this.#changeUsers(admin, nodes, turn),
        );
        this.#isDone = true;
        await pauseFor(PAUSE_MS, signal);
      }
    } finally {
      finished.abort();
      await Promise.all([admin.close(), backups]);
    }
  }

  /** Reaching the time limit does not count as an interruption, so the planned tasks are still completed. */
  #isInterrupted({ signal, elapsedMs }: NemesisContext): boolean {
    return signal.aborted && elapsedMs() < this.#timeLimitMs;
  }

  /** Restarts a node at the next rollout stage, and waits until it is ready. */
  async #replace(
    context: NemesisContext,
    { id, clientUrl }: NodeAddress,
    stage: RolloutStage,
  ): Promise<void> {
    const { environment } = context;
    if (this.#isInterrupted(context)) return;
    const how = stage === 'encrypted' ? 'accepts only encrypted connections' : 'is replaced by this release';
    const act = async (): Promise<void> => {
      this.#stages.set(id, stage);
      await replaceIn(environment, id);
      await retryUntilDeadline(() =>
        this.#connector.getJson(`${clientUrl}/readyz`, AbortSignal.timeout(POLL_MS * 5)),
      );
    };
    await this.#record(context, 'replace', `${id} ${how}`, act, [id]);
  }

  async #addUsers({ access }: Client): Promise<void> {
    const { user, password } = CLIENTS;
    await retryUntilDeadline(() => access.setUser(ADMIN, { roles: ['root'] }));
    await retryUntilDeadline(() => access.setRole(user, [{ prefix: '', access: 'readwrite' }]));
    await retryUntilDeadline(() => access.setUser(user, { roles: [user], password }));
    await this.#changeToken(access);
  }

  /** Rotates the clients' token. The previous token is deleted after a pause, when no client uses it any more. */
  async #changeToken(access: Client['access']): Promise<void> {
    const former = this.#formerToken;
    const { id, token } = await retryUntilDeadline(() => access.createToken(CLIENTS.user));
    this.#connector.token = token;
    this.#formerToken = id;
    if (former === null) return;
    await delay(PAUSE_MS);
    await retryUntilDeadline(() => access.deleteToken(former));
  }

  async #renew(nodes: readonly NodeAddress[]): Promise<void> {
    const show = ({ clientUrl }: NodeAddress): Promise<string> =>
      retryUntilDeadline(() => shownAt(clientUrl, this.#ca));
    const before = await Promise.all(nodes.map(show));
    await this.#certificates.make(nodes.map(({ id }) => id));
    await Promise.all(
      nodes.map((node, at) =>
        retryUntilDeadline(async () => {
          if ((await show(node)) === before[at]) throw new Error(`${node.id} shows its old certificate`);
        }),
      ),
    );
  }

  async #changeUsers({ access }: Client, nodes: readonly NodeAddress[], turn: number): Promise<void> {
    // The same permissions, split differently, so that clients are unaffected.
    const middle = String.fromCharCode(97 + (turn % 26));
    await retryUntilDeadline(() =>
      access.setRole(CLIENTS.user, [
        { from: '', to: middle, access: 'readwrite' },
        { from: middle, access: 'readwrite' },
      ]),
    );
    await this.#changeToken(access);
    const guest = `guest-${randomBytes(4).toString('hex')}`;
    await retryUntilDeadline(() => access.setUser(guest, { roles: [] }));
    const { id, token } = await retryUntilDeadline(() => access.createToken(guest));
    await this.#expectRefusal(nodes, token, 'permission_denied');
    await retryUntilDeadline(() => access.deleteToken(id));
    await this.#expectRefusal(nodes, token, 'unauthenticated');
    await retryUntilDeadline(() => access.deleteUser(guest));
  }

  /** Takes backups concurrently with the other tasks, so that they overlap faults and node replacements. */
  async #backUpUntil(
    context: NemesisContext,
    endpoints: readonly string[],
    tls: ClientTlsOptions,
    finished: AbortSignal,
  ): Promise<void> {
    const balancer = await Balancer.open(endpoints);
    const client = createClient({ endpoints: balancer.address, tls, discover: false });
    try {
      do {
        await this.#record(context, 'backup', 'a backup is taken through a balancer', () =>
          this.#backUp(client),
        );
        await pauseFor(BETWEEN_BACKUPS_MS, finished);
      } while (!finished.aborted);
    } finally {
      await client.close();
      balancer.close();
    }
  }

  async #backUp(client: Client): Promise<void> {
    const file = join(this.#folder, 'backup');
    // The backup must contain this write.
    const { revision } = await retryUntilDeadline(() => client.put(BEFORE_BACKUP, ''));
    await retryUntilDeadline(() => client.backup(file));
    const fault = await findBackupProblem(file, revision);
    if (fault !== null) throw new Error(fault);
  }

  async #expectRefusal(nodes: readonly NodeAddress[], token: string, code: string): Promise<void> {
    const outsider = new TlsUpgradeConnector();
    outsider.encrypt({ ca: this.#ca });
    outsider.token = token;
    try {
      await retryUntilDeadline(async () => {
        for (const { clientUrl } of nodes) {
          const request = { method: 'GET', url: `${clientUrl}/v1/kv/k` };
          const { status, body } = await outsider.send(request, AbortSignal.timeout(POLL_MS * 5));
          if (status === 200 || status === 404)
            this.#failures.push(`a token was accepted where ${code} was expected`);
          if ((body as { code?: string } | undefined)?.code === code) return;
        }
        throw new Error(`no node responded with ${code}`);
      });
    } finally {
      outsider.close();
    }
  }

  /** Runs a task, and records it in the history like a fault. */
  async #record(
    { recorder }: NemesisContext,
    kind: string,
    description: string,
    act: () => Promise<void>,
    nodes: readonly string[] = [],
  ): Promise<void> {
    const head = { id: `o${++this.#tasks}`, kind, nodes, description };
    recorder.startFault({
      ...head,
      status: 'indeterminate',
      reason: 'the operators did not finish this task',
    });
    const begin = performance.now();
    try {
      await act();
    } catch (error) {
      recorder.stopFault({ ...head, status: 'indeterminate', reason: messageOf(error) });
      throw new Error(`${description}: ${messageOf(error)}`, { cause: error });
    }
    const tookMs = Math.round(performance.now() - begin);
    recorder.stopFault({ ...head, status: 'installed', measured: { tookMs } });
  }
}

async function replaceIn(environment: Environment, node: string): Promise<void> {
  if (environment.replace === undefined)
    throw new ChaosError('fault_unsupported', `the environment ${environment.name} cannot replace nodes`);
  await environment.replace(node);
}

/** Retries an action, which may fail because of a fault. */
async function retryUntilDeadline<Result>(act: () => Promise<Result>): Promise<Result> {
  return await retry(act, { timeoutMs: TIMEOUT_MS, intervalMs: POLL_MS });
}
