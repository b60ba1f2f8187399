import assert from 'node:assert/strict';

import { freePorts, until } from '@seaworthy/test-support';

import { spawnEtcd } from '../clusters/etcd.mjs';
import { spawnSeaworthy } from '../clusters/seaworthy.mjs';
import { EtcdClient } from '../etcd/client.mjs';
import { stop } from '../processes.mjs';

const START_MS = 1_800_000;
const ETCD_FLAGS = ['--quota-backend-bytes', String(16 * 2 ** 30)];

/** One server of either system, and a client of it. */
class StoreNode {
  #spawn;
  #process;

  constructor(endpoint, spawn) {
    this.endpoint = endpoint;
    this.client = new EtcdClient(endpoint);
    this.#spawn = spawn;
  }

  get pid() {
    return this.#process.pid;
  }

  spawn() {
    this.#process = this.#spawn();
  }

  /** Waits until the server answers reads at `revision` or later. */
  async untilServes(revision, options) {
    const serves = async () => {
      assert.equal(this.#process.exitCode ?? this.#process.signalCode, null, 'the server has ended');
      return (await this.client.revision(options).catch(() => -1)) >= revision;
    };
    await until(`${this.endpoint} to serve revision ${revision}`, serves, {
      timeoutMs: START_MS,
      intervalMs: 50,
    });
  }

  async kill() {
    if (this.#process !== undefined) await stop([this.#process]);
  }
}

/** A `node` and a `learner`, neither of them started. The learner can join after `admit`. */
export async function seaworthyNodes(directory, checkout) {
  const addresses = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const [first, second] = [0, 1].map((at) => ({
    id: `n${at + 1}`,
    client: addresses[at],
    peer: addresses[2 + at],
  }));
  const nodeOf = (member, flags) =>
    new StoreNode(member.client, () => spawnSeaworthy(directory, member, { flags, checkout }));
  return {
    node: nodeOf(first, ['--cluster', `${first.id}=${first.peer}`]),
    learner: nodeOf(second, ['--join', first.peer, '--join-as', 'learner']),
    admit: async () => undefined,
  };
}

/** As {@link seaworthyNodes}. */
export async function etcdNodes(directory, program) {
  const ports = await freePorts(4);
  const [first, second] = [0, 1].map((at) => ({
    name: `e${at + 1}`,
    port: ports[at],
    peer: `http://127.0.0.1:${ports[2 + at]}`,
  }));
  const nodeOf = (member, members, flags) =>
    new StoreNode(`127.0.0.1:${member.port}`, () => spawnEtcd(program, directory, member, members, flags));
  const node = nodeOf(first, [first], ETCD_FLAGS);
  return {
    node,
    learner: nodeOf(second, [first, second], [...ETCD_FLAGS, '--initial-cluster-state', 'existing']),
    admit: () => node.client.addLearner(second.peer),
  };
}
