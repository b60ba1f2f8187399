/*
 * Puts the interceptors in front of the public methods of a client, of its scopes and of the objects that they return.
 * The methods are replaced only on those instances, so a client without interceptors runs none of this code.
 */
import { encodingOf } from '../keys/backend.ts';
import type { Bytes } from '../keys/bytes.ts';
import type { CallOptions, Settings } from '../options.ts';
import type { Encoding } from '../wire/index.ts';
import {
  keysOfEntries,
  keysOfPlan,
  keysOrNone,
  listedKeys,
  noKeys,
  oneKey,
  startOfRange,
} from './call-keys.ts';
import type { KeysOf } from './call-keys.ts';
import { Interception } from '../keys/interception.ts';
import { listed, ownCopyOf } from './own-arguments.ts';

type Method = (...args: unknown[]) => unknown;

/**
 * For each method: how to find its keys, the position of its options argument, and which methods of its result are
 * intercepted too.
 */
type Calls = Readonly<Record<string, readonly [keysOf: KeysOf, optionsAt: number, ofResult?: Recipe]>>;

/** An object whose methods all act on the key or name with which it was created. */
interface Recipe {
  readonly name: string;
  readonly calls: Calls;
}

const LEADERSHIP: Recipe = { name: 'leadership', calls: { proclaim: [noKeys, 1] } };
const REGISTRATION: Recipe = { name: 'registration', calls: { update: [noKeys, 1] } };
const RECIPES: readonly Recipe[] = [
  { name: 'election', calls: { campaign: [noKeys, 1, LEADERSHIP], leader: [noKeys, 0] } },
  { name: 'semaphore', calls: { acquire: [noKeys, 0], tryAcquire: [noKeys, 0], withPermit: [noKeys, 1] } },
];

const OF_KEYSPACE: Calls = {
  getMany: [listedKeys, 1],
  putMany: [keysOfEntries, 1],
  deleteMany: [listedKeys, 1],
  count: [startOfRange, 0],
  mirror: [startOfRange, 0],
  increment: [oneKey, 2],
  deleteRange: [startOfRange, 1],
  transaction: [keysOfPlan, 1],
  lease: [noKeys, 0],
  leases: [noKeys, 0],
  lock: [oneKey, 1],
  tryLock: [oneKey, 1],
  withLock: [oneKey, 2],
  register: [oneKey, 2, REGISTRATION],
  holderOf: [oneKey, 1],
};

/** A scope delegates its single-key calls to the client, so these calls are intercepted only on the client. */
const OF_CLIENT: Calls = {
  get: [oneKey, 1],
  put: [oneKey, 2],
  append: [oneKey, 2],
  delete: [oneKey, 1],
  cas: [oneKey, 3],
  ...withoutKeys({ compact: 1, backup: 1, status: 1, examine: 0 }),
};

const OF_ADMINISTRATION = {
  members: withoutKeys({
    list: 0,
    status: 1,
    add: 1,
    remove: 1,
    replace: 2,
    promote: 1,
    untilVoter: 1,
    moveLeader: 1,
  }),
  access: withoutKeys({
    status: 0,
    enable: 0,
    disable: 0,
    users: 0,
    setUser: 1,
    deleteUser: 1,
    roles: 0,
    setRole: 2,
    deleteRole: 1,
    tokens: 0,
    createToken: 1,
    deleteToken: 1,
  }),
};

function withoutKeys(optionsAt: Readonly<Record<string, number>>): Calls {
  return Object.fromEntries(Object.entries(optionsAt).map(([name, at]) => [name, [noKeys, at]]));
}

type Administered = Readonly<Record<keyof typeof OF_ADMINISTRATION, object>>;

/** Intercepts the methods of a client. Returns undefined, and changes nothing, if it has no interceptors. */
export function interceptClient(
  client: Administered,
  settings: Settings,
  end: AbortSignal,
): Interception | undefined {
  if (settings.interceptors.length === 0) return undefined;
  const interception = new Interception(settings, end);
  new MethodInterceptor(interception, encodingOf(new Uint8Array(0))).client(client);
  return interception;
}

/** Replaces the methods of one scope with intercepted versions. */
export class MethodInterceptor {
  readonly #interception: Interception;
  readonly #encoding: Encoding<Bytes>;

  constructor(interception: Interception, encoding: Encoding<Bytes>) {
    this.#interception = interception;
    this.#encoding = encoding;
  }

  /**
   * Intercepts the methods that a client and a scope have in common, except `watch`, which runs the interceptors
   * itself.
   */
  keyspace(keyspace: object): void {
    this.#wrap(keyspace, '', OF_KEYSPACE);
    replace(keyspace, 'list', (list) => (options) => this.#list(list, ownCopyOf(options)));
    for (const recipe of RECIPES)
      replace(keyspace, recipe.name, (make) => (...args) => {
        const made = make(...args) as object;
        this.#wrap(made, `${recipe.name}.`, recipe.calls, this.#keys(oneKey, args[0]));
        return made;
      });
  }

  client(client: Administered): void {
    this.keyspace(client);
    this.#wrap(client, '', OF_CLIENT);
    this.#wrap(client.members, 'members.', OF_ADMINISTRATION.members);
    this.#wrap(client.access, 'access.', OF_ADMINISTRATION.access);
  }

  #wrap(target: object, prefix: string, calls: Calls, fixedKeys?: readonly Uint8Array[]): void {
    for (const [name, [keysOf, optionsAt, ofResult]] of Object.entries(calls))
      replace(target, name, (method) => async (...given) => {
        if (keysOf === listedKeys || keysOf === keysOfEntries) given[0] = listed(given[0]);
        const args = ownCopyOf(given) as unknown[];
        const keys = fixedKeys ?? this.#keys(keysOf, args[0]);
        const options = args[optionsAt] as CallOptions | undefined;
        return await this.#interception.run(`${prefix}${name}`, keys, options, async (waitedMs) => {
          const timeoutMs = options?.timeoutMs;
          if (typeof timeoutMs === 'number' && timeoutMs > 0 && waitedMs >= 1)
            args[optionsAt] = { ...options, timeoutMs: Math.max(1, timeoutMs - waitedMs) };
          const result = await method(...args);
          if (ofResult !== undefined) this.#wrap(result as object, `${ofResult.name}.`, ofResult.calls, keys);
          return result;
        });
      });
  }

  /** The reader sets the pace of a list, so the interceptors wrap only the wait for its first key. */
  async *#list(list: Method, options: unknown): AsyncGenerator<unknown, void, undefined> {
    const items = list(options) as AsyncGenerator<unknown, void, undefined>;
    let first: IteratorResult<unknown, void> | undefined;
    await this.#interception.run(
      'list',
      this.#keys(startOfRange, options),
      options as CallOptions,
      async () => {
        first = await items.next();
      },
    );
    if (first?.done !== false) return;
    try {
      yield first.value;
      yield* items;
    } finally {
      await items.return();
    }
  }

  #keys(keysOf: KeysOf, first: unknown): readonly Uint8Array[] {
    return keysOrNone(keysOf, first, this.#encoding);
  }
}

function replace(target: object, name: string, wrap: (method: Method) => Method): void {
  const method = (Reflect.get(target, name) as Method).bind(target);
  Object.defineProperty(target, name, { value: wrap(method), writable: true, configurable: true });
}
