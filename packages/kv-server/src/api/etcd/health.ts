import type { Hono } from 'hono';

import type { Check } from '../../health/status.ts';
import { probeRead } from '../../service/probe-read.ts';
import { NOT_CURRENT } from '../../service/refusals.ts';
import { ETCD_CLUSTER_VERSION, ETCD_VERSION } from '../../version.ts';
import type { EtcdAlarms } from './alarms.ts';
import type { EtcdStore } from './store.ts';

/** A read that takes longer fails its check. */
const READ_TIMEOUT_MS = 5_000;
/** The checks of `/readyz` that can fail while reads still succeed. */
const BEYOND_READS: ReadonlySet<string> = new Set([
  'disk',
  'feature-level',
  'root-user',
  'protection',
  'not-stopping',
]);

export interface EtcdHealthOptions {
  readonly store: EtcdStore;
  readonly alarms: EtcdAlarms;
  readonly isVoter: () => boolean;
  /** The server's own checks of `/readyz`. */
  readonly readiness: () => readonly Check[];
}

/** etcd's plain HTTP paths: `/version`, `/health`, and the individual checks under `/livez` and `/readyz`. */
export class EtcdHealth {
  readonly #options: EtcdHealthOptions;

  constructor(options: EtcdHealthOptions) {
    this.#options = options;
  }

  /** The extra check that etcd's API adds to `/readyz`: an activated CORRUPT alarm makes every member unready. */
  get readiness(): readonly Check[] {
    const isActive = this.#options.store.machine.alarms.has('CORRUPT');
    return isActive ? [{ name: 'data_corruption', ok: false, detail: CORRUPT }] : [];
  }

  addRoutes(app: Pick<Hono, 'get'>): void {
    const { alarms, isVoter } = this.#options;
    app.get('/version', () =>
      Response.json({
        etcdserver: ETCD_VERSION,
        etcdcluster: ETCD_CLUSTER_VERSION,
        storage: ETCD_CLUSTER_VERSION,
      }),
    );
    app.get('/health', async ({ req }) => {
      const reason = await this.#whyUnhealthy(
        req.queries('exclude') ?? [],
        req.query('serializable') === 'true',
      );
      if (reason === null) return Response.json({ health: 'true' });
      return Response.json({ health: 'false', reason }, { status: 503 });
    });
    const addCheck = (
      root: string,
      name: string,
      whyFailed: () => Promise<string | null> | string | null,
    ): void =>
      void app.get(`/${root}/${name}`, async ({ req }) => {
        const why = await whyFailed();
        if (why !== null) return new Response(`[-]${name} failed: ${why}\n`, { status: 503 });
        return new Response(req.query('verbose') === undefined ? 'ok\n' : `[+]${name} ok\nok\n`);
      });
    addCheck('livez', 'serializable_read', () => this.#whyNotLive());
    addCheck('readyz', 'serializable_read', () => this.#whyNoRead(true));
    addCheck('readyz', 'linearizable_read', () => this.#whyNoRead(false));
    addCheck('readyz', 'non_learner', () => (isVoter() ? null : 'not supported for learner'));
    addCheck('readyz', 'data_corruption', () =>
      alarms.all.some(({ kind }) => kind === 'CORRUPT') ? CORRUPT : null,
    );
  }

  async #whyUnhealthy(excluded: readonly string[], serializable: boolean): Promise<string | null> {
    const { store, alarms, readiness } = this.#options;
    if (!serializable && store.service.leader === null) return 'RAFT NO LEADER';
    // Read first, so that this member has applied all acknowledged alarms before they are checked.
    const why = await (serializable ? this.#whyNotLive() : this.#whyNoRead(false));
    const alarm = alarms.all.find(({ kind }) => !excluded.includes(kind));
    if (alarm !== undefined) return `ALARM ${alarm.kind}`;
    if (why !== null) return `RANGE ERROR:${why}`;
    const failed = serializable
      ? undefined
      : readiness().find(({ name, ok }) => !ok && BEYOND_READS.has(name));
    return failed === undefined ? null : `${failed.name}: ${failed.detail}`;
  }

  /** A server that is waiting for a majority counts as alive, because a restart would not help it. */
  async #whyNotLive(): Promise<string | null> {
    const why = await this.#whyNoRead(true);
    return why === NOT_CURRENT.message ? null : why;
  }

  #whyNoRead(serializable: boolean): Promise<string | null> {
    const { service, clock } = this.#options.store;
    return new Promise((resolve, reject) => {
      const cancel = clock.schedule(READ_TIMEOUT_MS, () => resolve(`no answer within ${READ_TIMEOUT_MS} ms`));
      probeRead(service, serializable)
        .then((why) => resolve(why?.message ?? null), reject)
        .finally(cancel);
    });
  }
}

const CORRUPT = 'alarm activated: CORRUPT';
