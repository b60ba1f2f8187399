// A generated run on three nodes, with users, streams, elections and restarts. Its transcript contains no node names
// and no times, so two stores that behave alike produce the same transcript for the same seed.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';

import { SeededRandom } from '@seaworthy/core/testing';
import { until, withDeadline } from '@seaworthy/test-support';
import { Etcd3, Range, type IDuplexStream } from 'etcd3';

export interface Cluster {
  readonly endpoints: readonly string[];
  readonly processes: readonly ChildProcess[];
  /** The position of the node that leads. */
  leader(): Promise<number>;
  restart(position: number): unknown;
}

const USERS = ['ann', 'bob'];
const PREFIXES = ['a/', 'b/', 'c/'];

export class ClusterRun {
  readonly #cluster: Cluster;
  readonly #random: SeededRandom;
  readonly #clients: Etcd3[] = [];
  readonly #streams: { cancel(): void }[] = [];
  #writes = 0;

  constructor(cluster: Cluster, seed: number) {
    this.#cluster = cluster;
    this.#random = new SeededRandom(seed);
  }

  /** One line for each step. */
  async transcript(steps: number): Promise<string[]> {
    const kinds = {
      rights: () => this.#changeRights(),
      keys: () => this.#writeAndRead(),
      watches: () => this.#watchMany(),
      election: () => this.#killLeader(),
      restart: () => this.#restart(),
    };
    await this.#createUsers();
    const lines: string[] = [];
    while (lines.length < steps) {
      const [name, step] = this.#random.pick(Object.entries(kinds));
      lines.push(`${name} ${JSON.stringify(await step())}`);
      for (const stream of this.#streams.splice(0)) stream.cancel();
      for (const client of this.#clients.splice(0)) client.close();
    }
    return lines;
  }

  /** Each client logs in anew, because etcd forgets its logins at a restart. */
  #connect(user: string | null, node = this.#random.below(3)): Etcd3 {
    const auth = user === null ? {} : { auth: { username: user, password: user } };
    const client = new Etcd3({ hosts: this.#cluster.endpoints[node] as string, ...auth });
    this.#clients.push(client);
    return client;
  }

  #record<Request, Response>(stream: IDuplexStream<Request, Response>): Recorded<Request, Response> {
    this.#streams.push(stream);
    return new Recorded(stream);
  }

  async #createUsers(): Promise<void> {
    const client = this.#connect(null);
    for (const name of ['root', ...USERS]) {
      const role = await client.role(name).create();
      if (name !== 'root') await role.grant({ permission: 'Readwrite', range: Range.prefix(`${name[0]}/`) });
      await (await client.user(name).create(name)).addRole(role);
    }
    await client.auth.authEnable();
  }

  async #changeRights(): Promise<unknown> {
    const [user, prefix] = [this.#random.pick(USERS), this.#random.pick(PREFIXES)];
    const permission = this.#random.pick(['Read', 'Write', 'Readwrite'] as const);
    const verb = this.#random.pick(['grant', 'grant', 'revoke'] as const);
    const role = this.#connect('root').role(user);
    const change = role[verb]({ permission, range: Range.prefix(prefix) });
    return [verb, user, prefix, permission, await outcomeOf(change.then(() => 'ok'))];
  }

  async #writeAndRead(): Promise<unknown> {
    const [user, key] = [this.#random.pick(USERS), this.#random.pick(PREFIXES)];
    const written = await outcomeOf(this.#put(this.#connect(user), key));
    return [user, key, written, await outcomeOf(this.#connect(user).get(key).string())];
  }

  /**
   * Matches watch requests with their `created` answers by order, as clients do, and returns the key that each watch
   * then delivers.
   */
  async #watchMany(): Promise<unknown> {
    const user = this.#random.pick(USERS);
    const keys = Array.from({ length: 6 }, (_, at) => `${this.#random.pick(PREFIXES)}${at}`);
    const stream = this.#record(await this.#connect(user).watchClient.watch());
    for (const key of keys) {
      const end = this.#random.chance(0.5) ? { range_end: Buffer.from(`${key}z`) } : {};
      stream.write({ create_request: { key: Buffer.from(key), ...end } });
    }
    const created = await stream.take(keys.length);
    const root = this.#connect('root');
    for (const key of keys) await this.#put(root, key);
    const changes = await stream.take(created.filter(({ canceled }) => !canceled).length);
    const delivered = created.map(({ canceled, watch_id }) =>
      canceled
        ? 'refused'
        : String(changes.find((change) => change.watch_id === watch_id)?.events[0]?.kv.key),
    );
    return [user, keys, delivered, stream.failure];
  }

  /** Checks that a watch and a stream of lease renewals on a follower survive the death of the leader. */
  async #killLeader(): Promise<unknown> {
    const leader = await this.#cluster.leader();
    const client = this.#connect('root', (leader + 1 + this.#random.below(2)) % 3);
    const { ID } = await client.leaseClient.leaseGrant({ TTL: 3_600 });
    const renewals = this.#record(await client.leaseClient.leaseKeepAlive());
    const watch = this.#record(await client.watchClient.watch());
    watch.write({ create_request: { key: Buffer.from('election') } });
    await watch.take(1);
    await this.#stop(leader, 'SIGKILL');
    const count = 1 + this.#random.below(3);
    for (let sent = 0; sent < count; sent++) renewals.write({ ID });
    const renewed = (await renewals.take(count)).map(({ TTL }) => TTL);
    await this.#put(client, 'election');
    const seen = (await watch.take(1)).map(({ events }) => String(events[0]?.kv.value));
    return [renewed, renewals.failure, seen, watch.failure, await this.#start(leader)];
  }

  async #restart(): Promise<unknown> {
    const node = this.#random.below(3);
    await this.#connect('root', node).get('a/');
    await this.#stop(node, 'SIGTERM');
    return await this.#start(node);
  }

  async #stop(node: number, signal: NodeJS.Signals): Promise<void> {
    const child = this.#cluster.processes[node] as ChildProcess;
    child.kill(signal);
    await withDeadline('a node to exit', once(child, 'exit'));
  }

  /**
   * Restarts a node. Once all nodes are healthy, it resolves with the node's first answer to a local read without a
   * login.
   */
  async #start(node: number): Promise<unknown> {
    const { endpoints } = this.#cluster;
    this.#cluster.restart(node);
    const read = { method: 'POST', body: JSON.stringify({ key: btoa('a/'), serializable: true }) };
    const first = await until('an answer', () => fetch(`http://${endpoints[node]}/v3/kv/range`, read), {
      retryOnError: true,
      accept: ({ status }) => status !== 503,
    });
    for (const endpoint of endpoints)
      await until(`${endpoint} to be healthy`, async () => (await fetch(`http://${endpoint}/health`)).ok);
    return ((await first.json()) as { message?: string }).message ?? 'granted';
  }

  async #put(client: Etcd3, key: string): Promise<string> {
    return (await client.put(key).value(++this.#writes)).header.revision;
  }
}

/** Records the messages of a stream, and the reason if the stream fails. */
class Recorded<Request, Response> {
  readonly #stream: IDuplexStream<Request, Response>;
  readonly #messages: Response[] = [];
  failure: string | null = null;

  constructor(stream: IDuplexStream<Request, Response>) {
    this.#stream = stream;
    stream.on('data', (message) => this.#messages.push(message));
    stream.on('error', (error) => (this.failure = error.message));
  }

  write(request: Request): void {
    this.#stream.write(request);
  }

  /** The next messages; fewer if the stream fails. */
  async take(count: number): Promise<Response[]> {
    await until(`${count} messages`, () => this.#messages.length >= count || this.failure !== null);
    return this.#messages.splice(0, count);
  }
}

function outcomeOf(call: Promise<unknown>): Promise<unknown> {
  return call.catch((error: unknown) => (error as Error).message);
}
