import { encodeCommand } from '@seaworthy/client/wire';
import type { KvServer } from '@seaworthy/kv-server';

import { assertContract } from './properties.ts';

/** Checks `never-goes-back` for the processes that run on one disk, one after the other. */
export class RestartCheck {
  #node: KvServer['node'] = null;
  /** The highest index that an earlier process has applied. That process may have served reads at this index. */
  #served = 0;

  look({ node, service }: KvServer): void {
    if (node === null) return;
    if (node !== this.#node) this.#served = Math.max(this.#served, this.#node?.inspect().applied ?? 0);
    this.#node = node;
    const { applied } = node.inspect();
    if (applied >= this.#served) return;
    const read = encodeCommand({ op: 'get', key: Uint8Array.of(0), serializable: true });
    const message = (): string =>
      `${node.id} answers a read at index ${applied}, and had applied ${this.#served} before its restart`;
    service.execute(read, ({ ok }) => assertContract(!ok, 'never-goes-back', message), { caller: 'trusted' });
  }
}
