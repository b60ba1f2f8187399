import { randomBytes } from 'node:crypto';
import { copyFile, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { createClient, type Client, type ClientTlsOptions } from '@seaworthy/client';

import type { MakeClient } from '../../clients/client.ts';
import { removeFolderAtExit } from '../../environment/cleanup/remove-at-exit.ts';
import type { Environment, NodeAddress } from '../../environment/environment.ts';
import type { NodeCommand, NodeContext, SystemUnderTest } from '../../environment/system.ts';
import { ChaosError, messageOf } from '../../errors.ts';
import type { Nemesis, NemesisContext } from '../../nemesis/nemesis.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { findBackupProblem } from './backup-check.ts';
import { Balancer } from './balancer.ts';
import { ADMIN, Certificates, PEER_NAME, shownAt } from './certificates.ts';
import { RolloutClient } from './rollout-client.ts';
import { CLIENTS, encrypted, TlsUpgradeConnector } from './tls-upgrade-connector.ts';

/** Where containers find the folder with what operators give to the nodes. */
const FOLDER_THERE = '/operators';
const OLDER = 'older.mjs';
/** No workload uses this key. */
const BEFORE_BACKUP = 'operators/before-backup';
/** Faults may keep what was begun from being done; but they end. */
const TIMEOUT_MS = 60_000;
const POLL_MS = 200;
const PAUSE_MS = 1000;
const BETWEEN_BACKUPS_MS = 3000;
/** What is told of failed requests, at the most. */
const MAX_REPORTED = 5;

/** How a node runs: as the cluster began, with and without encryption, and with it alone. */
type RolloutStage = 'as it began' | 'taking both' | 'encrypted';

export interface OperatorsOptions {
  /** The system that all nodes run in the end; its `reach` must be `entrance`. */
  readonly system: SystemUnderTest;
  readonly connector: TlsUpgradeConnector;
  /** The program of an older release, in one file, with which the cluster begins. Default: that of `system`. */
  readonly older?: string | undefined;
  /** Of the run. */
  readonly timeLimitMs: number;
}

/**
 * Does to a cluster what operators do over the years, while clients and perhaps other faults are at it: replaces its nodes one by one,
 * by a newer release if it began with an older one; turns on TLS and access control; then renews certificates and changes users, roles
 * and tokens until the end. Once there are users it also takes backups through a balancer.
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

  /** Makes certificates in a folder of the run, and the system that reads them. */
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

  /** What did not go as it should, after the end of the nodes. */
  async tearDown(): Promise<readonly string[]> {
    this.#connector.close();
    await rm(this.#folder, { recursive: true, force: true });
    this.#cancelRemoval?.();
    const told = this.#failures.slice(0, MAX_REPORTED).join('; ');
    return [
      ...(this.#problem === null ? [] : [`the operators failed: ${this.#problem}`]),
      ...(this.#isDone ? [] : ['the operators did not finish their work']),
      ...(told === '' ? [] : [`${this.#failures.length} requests failed for good: ${told}`]),
    ];
  }

  #command(
    context: NodeContext,
    system: { command(context: NodeContext): NodeCommand },
    folder: string,
  ): NodeCommand {
    const round = this.#stages.get(context.id) ?? 'as it began';
    if (round === 'as it began') {
      const { argv, ...rest } = system.command(context);
      return { argv: this.#older === undefined ? argv : argv.with(1, `${folder}/${OLDER}`), ...rest };
    }
    const { argv, ...rest } = system.command({ ...context, clientUrl: encrypted(context.clientUrl) });
    const tls = ['--tls-dir', `${folder}/current/${context.id}`, '--peer-tls-name', PEER_NAME];
    return { argv: [...argv, ...tls, ...(round === 'taking both' ? ['--tls-optional'] : [])], ...rest };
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
          if (!this.#clients.every(({ isUpToDate }) => isUpToDate)) throw new Error('some do not yet');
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

  /** Where only the time is up, what was planned is done all the same. */
  #isInterrupted({ signal, elapsedMs }: NemesisContext): boolean {
    return signal.aborted && elapsedMs() < this.#timeLimitMs;
  }

  /** Ends a node and starts it anew, and goes on when it is ready. */
  async #replace(
    context: NemesisContext,
    { id, clientUrl }: NodeAddress,
    round: RolloutStage,
  ): Promise<void> {
    const { environment } = context;
    if (this.#isInterrupted(context)) return;
    const how = round === 'encrypted' ? 'takes only encrypted connections' : 'is replaced by this release';
    const act = async (): Promise<void> => {
      this.#stages.set(id, round);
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

  /** The one from before ends a turn later, when nobody uses it any more. */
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
    // The same rights in other words, so that clients notice nothing.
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

  /** Beside the other work, so that backups meet faults and nodes that are being replaced. */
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
    // An attempt that goes on with an interrupted one began after this write, too.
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
          if (status === 200 || status === 404) this.#failures.push(`a token was taken after: ${code}`);
          if ((body as { code?: string } | undefined)?.code === code) return;
        }
        throw new Error(`nobody said ${code}`);
      });
    } finally {
      outsider.close();
    }
  }

  /** Carries out a piece of work, which shows among the faults. */
  async #record(
    { recorder }: NemesisContext,
    kind: string,
    description: string,
    act: () => Promise<void>,
    nodes: readonly string[] = [],
  ): Promise<void> {
    const head = { id: `o${++this.#tasks}`, kind, nodes, description };
    recorder.startFault({ ...head, status: 'indeterminate', reason: 'it was not done' });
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

/** Tries again what a fault may have prevented. */
async function retryUntilDeadline<Result>(act: () => Promise<Result>): Promise<Result> {
  const end = performance.now() + TIMEOUT_MS;
  for (;;) {
    try {
      return await act();
    } catch (error) {
      if (performance.now() > end) throw error;
      await delay(POLL_MS);
    }
  }
}
