import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

import { etcdTarget } from '../etcd/target.mjs';
import { floorTarget } from '../floor/target.mjs';
import { httpTarget } from './http-target.mjs';
import { natsTarget } from './nats-target.mjs';
import { zooKeeperTarget } from './zookeeper-target.mjs';

/** Long enough for the longest stall that a shape provokes, so that it is measured instead of counted as an error. */
const TIMEOUT_MS = 30_000;

/** Creates the target of the load from its description. */
export async function makeTarget({ system, checkout, ...where }) {
  switch (system) {
    case 'floor':
      return floorTarget(where);
    case 'seaworthy':
      return (await clientOf(checkout)).seaworthyTarget({ ...where, timeoutMs: TIMEOUT_MS });
    case 'http':
      return httpTarget(where);
    case 'etcd':
      return etcdTarget(where);
    case 'zookeeper':
      return zooKeeperTarget(where);
    case 'nats':
      return natsTarget(where);
    default:
      throw new RangeError(`expected floor, seaworthy, http, etcd, zookeeper or nats, got ${system}`);
  }
}

function clientOf(checkout) {
  if (checkout === undefined) return import('@seaworthy/client/bench');
  return import(pathToFileURL(join(checkout, 'packages/client/dist/bench/index.js')).href);
}

/** A target whose connections are opened once, and reused by successive loads. */
export class KeptOpen {
  #target;
  #idle = [];

  constructor(target) {
    this.#target = target;
  }

  async open(signal) {
    const connection = this.#idle.pop() ?? (await this.#target.open(signal));
    return {
      start: (operation, done) => connection.start(operation, done),
      close: async () => void this.#idle.push(connection),
    };
  }

  async close() {
    await Promise.all(this.#idle.map((connection) => connection.close()));
  }
}
