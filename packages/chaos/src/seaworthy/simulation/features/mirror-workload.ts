import { isSeaworthyError, type Client, type KeyValue, type Mirror } from '@seaworthy/client';

import { retryUntilSuccess } from './accounts.ts';
import type { Checks } from './checks.ts';
import { attempt, type Host } from './host.ts';
import { MirrorCheck } from './mirror-check.ts';
import type { RunContext } from './run-context.ts';
import { MIRRORED_PREFIX } from './store-client.ts';
import type { Workload } from './workload.ts';

/**
 * The mirror's `maxLagMs`, in election timeouts. It is shorter than the time for which a partitioned or stalled node
 * continues to serve its watches.
 */
const LAG_TIMEOUTS = 3;
/**
 * The share of runs in which the writer compacts the history. A compaction also ends the watches of other clients
 * early.
 */
const COMPACTING_SHARE = 0.3;
const KEYS = ['a', 'b', 'c', 'd', 'e'];

export interface MirrorWorkloadOptions {
  readonly run: RunContext;
  readonly host: Host;
  readonly checks: Checks;
  readonly workload: Workload;
  /** The client that writes and compacts. It has all permissions. */
  readonly writer: Client;
  /** The client that maintains the mirror. With access control, it has permissions only on certain prefixes. */
  readonly reader: Client;
}

/** One client changes several keys in each transaction, and another one mirrors them. */
export class MirrorWorkload {
  readonly #options: MirrorWorkloadOptions;
  /** How often the reader has switched to another cluster. */
  #switches = 0;

  constructor(options: MirrorWorkloadOptions) {
    this.#options = options;
  }

  start(): void {
    this.#options.host.spawn('the mirror', () => this.#open());
  }

  async #open(): Promise<void> {
    const { run, host, checks, workload, reader } = this.#options;
    const maxLagMs = LAG_TIMEOUTS * run.plan.electionTimeoutMs;
    reader.on('clusterChange', () => this.#switches++);
    const mirror = await retryUntilSuccess(host, () => reader.scope(MIRRORED_PREFIX).mirror({ maxLagMs }));
    const check = new MirrorCheck(mirror, maxLagMs, checks.deadlines, checks.violate);
    checks.mirrors.push(check);
    mirror.on('error', ({ code, message }) =>
      checks.violate('mirror-catches-up', `the mirror ended with ${code}: ${message}`),
    );
    mirror.on('current', (isCurrent) => run.note(`the mirror is ${isCurrent ? 'current' : 'not current'}`));
    mirror.on('change', (change) => {
      run.note(`the mirror ${change.reloaded ? 'reloads' : 'changes'} at revision ${change.revision}`);
      check.changed(change);
      if (change.reloaded || host.random.chance(0.3)) this.#compareWithStore(mirror, check);
    });
    const compacts = host.random.chance(COMPACTING_SHARE);
    workload.addLoop('mirror-writer', 1_000, () => this.#write(check, compacts));
    workload.addLoop('mirror-reader', 500, async () => {
      check.checkCurrent(host.nowMs);
      if (mirror.current && host.random.chance(0.1)) this.#compareWithStore(mirror, check);
    });
  }

  async #write(check: MirrorCheck, compacts: boolean): Promise<void> {
    const { host, checks, writer } = this.#options;
    const { cluster } = checks;
    const then = KEYS.filter(() => host.random.chance(0.5)).map((key) =>
      host.random.chance(0.3) ? { delete: key } : { put: key, value: String(host.random.below(1_000)) },
    );
    const result = await attempt(writer.scope(MIRRORED_PREFIX).transaction({ then }));
    if (isSeaworthyError(result) || cluster !== checks.cluster) return;
    check.acknowledged(result.revision, host.nowMs);
    if (!compacts || result.revision === 0 || host.random.chance(0.6)) return;
    checks.watches.compacting(result.revision);
    await attempt(writer.compact(result.revision));
  }

  /** Call this only while the mirror's revision belongs to the cluster that the reader is connected to. */
  #compareWithStore(mirror: Mirror, check: MirrorCheck): void {
    const { host, reader } = this.#options;
    const [{ revision }, switches] = [mirror, this.#switches];
    // The iterator is consumed only after the read, to test that changes made in the meantime do not affect it.
    const held = mirror[Symbol.iterator]();
    const readAll = async (): Promise<KeyValue[]> => {
      const items: KeyValue[] = [];
      if (revision > 0)
        for await (const item of reader.scope(MIRRORED_PREFIX).list({ revision })) items.push(item);
      return items;
    };
    host.spawn('the mirror', async () => {
      const stored = await attempt(readAll());
      if (!isSeaworthyError(stored) && switches === this.#switches) check.compare(revision, held, stored);
    });
  }
}
