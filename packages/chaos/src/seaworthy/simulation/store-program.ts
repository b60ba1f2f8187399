import type { Entry } from '@seaworthy/core';
import { startServer, type KvServer, type KvServerOptions, type NativeApi } from '@seaworthy/kv-server';
import { INITIAL_SETTINGS } from '@seaworthy/kv-server/internal';

import type { ProcessContext, Program } from '../../simulator/engine/world/program.ts';
import type { SimulatedNode } from '../../simulator/engine/world/simulated-node.ts';
import { accessOptions } from './access/server-options.ts';
import type { Audits } from './audits/audits.ts';
import type { ContractChecks } from './contracts/contract-checks.ts';
import type { AccessLoad, Limits, Plan } from './plan.ts';

/** Where the server listens for clients, if it listens. */
export const CLIENT_PORT = 2;

export type StoreNode = SimulatedNode<KvServer>;

/** The store's server, as the program of simulated nodes. */
export class StoreProgram implements Program<KvServer> {
  readonly #limits: Limits | undefined;
  readonly #accessLoad: AccessLoad | undefined;
  readonly #compareEveryMs: number;
  readonly #scrubEveryMs: number | undefined;
  /** Called when a server reports that the members' states differ, or that it could not hash its own state. */
  onDiverged: (message: string) => void = () => undefined;
  /** Called when a server's scrubbing reports damage on `host`. */
  onDamageFound: (host: string, message: string) => void = () => undefined;
  /** Called with the entries that a node is about to apply, in plans with an `accessLoad`. */
  onApply: (entries: readonly Entry[]) => void = () => undefined;
  checks: ContractChecks | null = null;
  audits: Audits | null = null;
  /** The native API of the latest server on each host, if it has no listeners. */
  readonly #natives = new Map<string, NativeApi>();

  constructor({ limits, accessLoad, compareEveryMs = 0, scrubEveryMs }: Plan) {
    this.#accessLoad = accessLoad;
    this.#scrubEveryMs = scrubEveryMs;
    this.#compareEveryMs = compareEveryMs;
    this.#limits = limits;
  }

  start(given: ProcessContext): Promise<KvServer> {
    const context = this.audits?.follow(given) ?? given;
    const { host, options, createTransport, onWarning } = context;
    return startServer({
      ...options,
      ...this.checks?.of(context)?.options,
      compareEveryMs: this.#compareEveryMs,
      ...(this.#scrubEveryMs !== undefined && { scrubEveryMs: this.#scrubEveryMs }),
      advertiseClients: `http://${host}:${createTransport === null ? CLIENT_PORT : 1}`,
      ...(this.#limits === undefined ? {} : limitOptions(this.#limits)),
      ...(this.#accessLoad && accessOptions(this.#accessLoad, context, (entries) => this.onApply(entries))),
      ...(createTransport === null
        ? { listenClients: { host, port: CLIENT_PORT }, secret: 'the secret of the nodes', insecure: true }
        : { createTransport, ...this.#withoutListeners(host) }),
      onWarning: ({ component, code, message }) => {
        if (code === 'diverged' || code === 'digest_failed') this.onDiverged(`${host} says that ${message}`);
        if (code === 'damage_found') this.onDamageFound(host, message);
        if (code === 'slow_election') onWarning(`finds that ${message}`);
        if (component === 'server') onWarning(message);
      },
    });
  }

  digest(server: KvServer): string | undefined {
    return server.status(true)?.stateHash;
  }

  /** The API that serves in-memory connections to `node`. Null while the node is not running. */
  nativeOf({ host, process }: StoreNode): NativeApi | null {
    return process === null ? null : (this.#natives.get(host) ?? null);
  }

  #withoutListeners(host: string): Pick<KvServerOptions, 'openApis'> {
    return {
      openApis: (native) => {
        this.#natives.set(host, native);
        const address = { host, port: 1 };
        return Promise.resolve({ address, close: () => Promise.resolve(), closeNow: () => undefined });
      },
    };
  }
}

/** The limits of a plan as server options. */
function limitOptions({ spareBytes, chunkBytes, ...limits }: Limits): Partial<KvServerOptions> {
  const { segmentBytes: _segmentBytes, ...settings } = limits;
  return {
    settings: { ...INITIAL_SETTINGS, ...settings },
    layout: { spareBytes, chunkBytes },
  };
}
