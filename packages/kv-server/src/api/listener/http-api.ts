import type { OpenAPIHono } from '@hono/zod-openapi';
import { type Clock, systemClock } from '@seaworthy/core';
import type { OptionNames } from '@seaworthy/core/internal';
import { runInSlices } from '@seaworthy/replica/internal';

import { watchSlots } from '../shared/watch-feed.ts';
import type { Semaphore } from '../../admission/semaphore.ts';
import type { NodeProbe } from '../../health/node-report.ts';
import type { LogFeed } from '../../service/archive/log-feed.ts';
import type { Accounts } from '../../service/auth/accounts.ts';
import type { Backups } from '../../service/backups.ts';
import type { KvService } from '../../service/kv-service.ts';
import { refuseUnknownOptions } from '../../util/unknown-options.ts';
import { addEtcdRoutes } from '../etcd/gateway.ts';
import type { EtcdHealth } from '../etcd/health.ts';
import type { Method } from '../grpc/method.ts';
import { addAccessRoutes } from '../http/access-routes.ts';
import { addArchiveRoute } from '../http/archive-route.ts';
import { addBackupRoutes } from '../http/backup-routes.ts';
import { addKvRoutes } from '../http/kv-routes.ts';
import { addLeaseRoutes } from '../http/lease-routes.ts';
import { addMemberRoutes, type ChangeMembers } from '../http/member-routes.ts';
import { addMemberStatusRoute } from '../http/member-status-route.ts';
import { describeRoutes } from '../http/openapi-document.ts';
import { addOperationsRoutes, type Operations } from '../http/operations-routes.ts';
import { Router } from '../http/router.ts';
import { addSessionRoutes } from '../http/session-routes.ts';
import { addStoreRoutes } from '../http/store-routes.ts';
import { addWatchRoutes } from '../http/watch-routes.ts';
import { addLiveRoutes, type LiveSources } from '../live/live-routes.ts';

export interface HttpApiOptions {
  readonly service: KvService;
  readonly operations: Operations;
  /** Lists and changes the members. Default: no member routes. */
  readonly changeMembers?: ChangeMembers;
  /** Fetches the status of each member. Default: no member status route. */
  readonly probes?: () => readonly NodeProbe[];
  /** Manages users, roles and tokens. Default: no access control routes. */
  readonly accounts?: Accounts;
  /** Serves backups. Default: no backup routes. */
  readonly backups?: Backups;
  /** @internal Serves the log to archivers. Default: no such route. */
  readonly logFeed?: LogFeed;
  /** The methods of etcd's JSON gateway. Default: no gateway. */
  readonly etcd?: ReadonlyMap<string, Method>;
  /** @internal Serves etcd's version and health checks. Default: none. */
  readonly etcdHealth?: EtcdHealth;
  /** The data sources of the live page. Default: no page. */
  readonly live?: LiveSources;
  /** Called with an error that no client caused. */
  readonly onInternal: (error: unknown) => void;
  /** Limits open watches. Default: a limiter for this API alone. */
  readonly watchers?: Semaphore;
  /** Default: the clock of this machine. */
  readonly clock?: Clock;
}

const OPTION_NAMES: OptionNames<HttpApiOptions> = {
  service: true,
  operations: true,
  changeMembers: true,
  probes: true,
  accounts: true,
  backups: true,
  logFeed: true,
  etcd: true,
  etcdHealth: true,
  live: true,
  onInternal: true,
  watchers: true,
  clock: true,
};

/** OpenAPI documents, cached by the set of enabled routes, because generating a document is slow. */
const descriptions = new Map<string, string>();

/** The HTTP API as a Hono application. */
export function createHttpApi(options: HttpApiOptions): OpenAPIHono {
  refuseUnknownOptions('createHttpApi', options, OPTION_NAMES, new Map([['sights', 'probes']]));
  const {
    service,
    operations,
    changeMembers,
    probes,
    accounts,
    backups,
    logFeed,
    etcd,
    etcdHealth,
    live,
    onInternal,
    watchers = watchSlots(),
    clock = systemClock,
  } = options;
  const router = new Router();
  let describing: Promise<string> | null = null;
  addKvRoutes(router, service);
  addStoreRoutes(router, service);
  addLeaseRoutes(router, service);
  addWatchRoutes(router, service, watchers);
  addSessionRoutes(router, service);
  addOperationsRoutes(router, operations);
  if (changeMembers !== undefined) addMemberRoutes(router, changeMembers, service);
  if (probes !== undefined) addMemberStatusRoute(router, probes, operations);
  if (accounts !== undefined) addAccessRoutes(router, accounts, service.memory);
  if (backups !== undefined) addBackupRoutes(router, service, backups, operations);
  if (logFeed !== undefined) addArchiveRoute(router, logFeed, operations);
  router.add(
    {
      method: 'get',
      path: '/openapi.json',
      summary: 'This OpenAPI document',
      responses: { 200: { description: 'OpenAPI 3.1' } },
    },
    async () => {
      const routes = JSON.stringify(
        [changeMembers, probes, accounts, backups, logFeed].map((given) => given !== undefined),
      );
      const description = descriptions.get(routes) ?? (await (describing ??= describe(router, clock)));
      descriptions.set(routes, description);
      return new Response(description, { headers: { 'content-type': 'application/json' } });
    },
  );
  if (etcd !== undefined) addEtcdRoutes(router.app, { service, methods: etcd, onInternal });
  etcdHealth?.addRoutes(router.app);
  if (live !== undefined) addLiveRoutes(router.app, live);
  router.finish(onInternal);
  return router.app;
}

async function describe({ app }: Router, clock: Clock): Promise<string> {
  return JSON.stringify((await runInSlices(describeRoutes(app), clock, clock))?.value);
}
