import type { IncomingMessage } from 'node:http';

import type { Address, Certificates } from '@seaworthy/replica/internal';

import { ConnectionLimiter } from '../admission/connection-limiter.ts';
import { connectionsWithin, descriptorLimit } from '../admission/descriptors.ts';
import { HostCheck } from '../api/shared/host-check.ts';
import { watchSlots } from '../api/shared/watch-feed.ts';
import { createEtcdApi } from '../api/etcd/etcd-api.ts';
import { GrpcApi } from '../api/grpc/grpc-api.ts';
import type { Http2Error } from '../api/grpc/http2/errors.ts';
import { meteredMethods } from '../api/grpc/metered-methods.ts';
import { AllowedOrigins } from '../api/http/allowed-origins.ts';
import { whyBrowserRefused, whyHostRefused } from '../api/http/browsers.ts';
import type { HttpError } from '../api/http/http-error.ts';
import type { ChangeMembers } from '../api/http/member-routes.ts';
import { whyUnread } from '../api/http/why-unread.ts';
import { LineApi } from '../api/lines/line-api.ts';
import { listenForClients, type ClientApis, type ClientListener } from '../api/listener/client-listener.ts';
import { openHealthSocket } from '../api/listener/health-socket.ts';
import { createHttpApi } from '../api/listener/http-api.ts';
import { LiveFeed } from '../api/live/live-feed.ts';
import { LiveSockets } from '../api/live/live-sockets.ts';
import { probesFrom, reportNode } from '../api/live/node-probes.ts';
import type { NativeApi } from '../api/native/native-api.ts';
import type { NodeMonitor } from '../health/node-monitor.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { Accounts } from '../service/auth/accounts.ts';
import type { Caller } from '../service/auth/caller.ts';
import type { LogFeed } from '../service/archive/log-feed.ts';
import type { Backups } from '../service/backups.ts';
import type { KvService } from '../service/kv-service.ts';
import type { CompleteOptions } from './server-options.ts';

/** The parts of the server that the APIs use. */
export interface ApiDependencies {
  readonly service: KvService;
  readonly machine: KvStateMachine;
  readonly native: NativeApi;
  readonly monitor: NodeMonitor;
  readonly readMetrics: (isOpenMetrics?: boolean) => Promise<string>;
  readonly changeMembers: ChangeMembers;
  readonly accounts: Accounts;
  readonly backups: Backups;
  readonly logFeed: LogFeed;
  readonly defragment: () => Promise<boolean>;
  /** The certificates for all client connections, or null if those connections are not encrypted. */
  readonly certificates: Certificates | null;
}

/** An embedded server has its secret and its certificates from its program, so their paths are placeholders. */
function embeddedJoinFlags({
  clusterId,
  secret,
  tls,
  peerTls,
  insecure,
}: CompleteOptions): readonly string[][] {
  return [
    ['--cluster-id', clusterId],
    ...(secret === null ? [] : [['--secret-file', 'FILE']]),
    ...(tls === undefined ? [] : [['--tls-dir', 'DIR']]),
    ...(peerTls === undefined ? [] : [['--peer-tls-dir', 'DIR']]),
    ...(insecure === true ? [['--insecure']] : []),
  ];
}

/** Opens the custom APIs that the options specify, or otherwise the standard client ports. */
export async function openApis(options: CompleteOptions, dependencies: ApiDependencies): Promise<ClientApis> {
  const { listenClients, listenHealth: health, clock, onWarning, openApis: open } = options;
  const { service, machine, native, monitor } = dependencies;
  const { readMetrics, changeMembers, accounts, backups, certificates } = dependencies;
  if (open !== undefined) return await open(native);
  const watchers = watchSlots();
  const onInternal = (error: unknown): void =>
    onWarning({ component: 'server', code: 'internal', message: 'a request could not be answered', error });
  const message =
    'a backup was ended, because the old values that it keeps fill the memory. Take the backup again';
  backups.onEnded = () => onWarning({ component: 'server', code: 'backups_ended', message });
  const {
    methods: etcd,
    health: etcdHealth,
    hasUnfinishedWork,
  } = createEtcdApi({
    service,
    machine,
    clock,
    location: () => monitor.location,
    status: () => monitor.status(false),
    readiness: () => monitor.readiness(),
    isOutvoted: () => monitor.digests?.diverged.get(monitor.location.node)?.isOutvoted === true,
    changeMembers,
    accounts,
    backups,
    defragment: dependencies.defragment,
  });
  const onViolation = (remote: string, { code, message }: Http2Error): void =>
    onWarning({ component: 'clients', code, message: `${remote}: ${message}` });
  service.memoryGuard.output.onDrop = (message) =>
    onWarning({ component: 'clients', code: 'slow_reader', message });
  const meter = monitor.meters.grpc;
  const hosts = new HostCheck({
    ...options,
    isAccessControlOn: () => service.privileges.guard.isOn,
    isCurrent: () => service.isCurrent,
  });
  const grpc = new GrpcApi({
    hosts,
    service,
    clock,
    methods: etcd,
    meter,
    hasUnfinishedWork,
    onViolation,
    onInternal,
  });
  const seen = { monitor, service, machine };
  const live = {
    feed: new LiveFeed({ clock, probes: () => probesFrom(seen), isOver: () => service.stopping }),
    look: (since: number) => reportNode(seen, since),
    joinFlags: async (caller: Caller) => {
      await service.privileges.requireRoot(caller, 'join-flags');
      return options.joinFlags ?? embeddedJoinFlags(options);
    },
  };
  const app = createHttpApi({
    live,
    etcd: meteredMethods(etcd, meter, clock),
    etcdHealth,
    service,
    operations: {
      status: (withHash) => (withHash ? monitor.statusWithHash(service.bulkThrottle) : monitor.status(false)),
      doing: () => monitor.activity,
      liveness: () => monitor.liveness(),
      readiness: () => [...monitor.readiness(), ...etcdHealth.readiness],
      conditions: () => monitor.conditions?.all ?? [],
      metrics: readMetrics,
    },
    changeMembers,
    probes: () => probesFrom(seen),
    accounts,
    backups,
    logFeed: dependencies.logFeed,
    onInternal,
    watchers,
    clock,
  });
  // Warm-up: the first request makes Hono build its router, which no client should wait for.
  await app.request('/livez');
  const fetch = (request: Request, bindings: object): Response | Promise<Response> =>
    app.fetch(request, bindings);
  const maxConnections = withinDescriptors(options);
  const tls = certificates === null ? undefined : { ...options.tls, certificates };
  const refusePage = (request: IncomingMessage): HttpError | null => whyBrowserRefused(request, hosts);
  const refuse = (request: IncomingMessage): HttpError | null =>
    refusePage(request) ?? whyUnread(request, service);
  const origins = new AllowedOrigins(options.allowedOrigins ?? [], clock, (text) =>
    onWarning({ component: 'clients', code: 'origin_refused', message: text }),
  );
  const api = await listenForClients({
    ...listenClients,
    health,
    fetch,
    native,
    live: new LiveSockets(live.feed, clock),
    grpc,
    clock,
    scheduler: service.bulkThrottle,
    maxConnections,
    origins,
    refuse,
    refuseUpgrade: refusePage,
    refuseAtHealth: (request) => whyHostRefused(request, hosts),
    // Send clients away early only if the stop has a delay or a wait. Otherwise, such a client would reconnect just as
    // the port closes.
    isDraining: () => monitor.stopping && options.shutdownDelayMs + options.shutdownWaitMs > 0,
    tls,
  });
  const { listenLines: listen, healthSocket } = options;
  if (healthSocket !== undefined) api.addHealthServer(await openHealthSocket(healthSocket, fetch, onWarning));
  if (listen === undefined) return api;
  const limiter = api.limiter ?? new ConnectionLimiter(clock, maxConnections);
  try {
    return new ListenerWithLines(
      api,
      await LineApi.open({ listen, service, clock, limiter, watchers, onInternal, tls }),
    );
  } catch (error) {
    api.closeNow();
    await api.close();
    throw error;
  }
}

/** The main client listener together with the listener of the line protocol. */
class ListenerWithLines implements ClientApis {
  readonly #first: ClientListener;
  readonly #lines: LineApi;

  constructor(first: ClientListener, lines: LineApi) {
    this.#first = first;
    this.#lines = lines;
  }

  get address(): Address {
    return this.#first.address;
  }

  get connections(): number {
    return this.#first.connections;
  }

  get turnedAway(): number {
    return this.#first.turnedAway + this.#lines.turnedAway;
  }

  drain(): void {
    this.#first.drain();
    this.#lines.stopListening();
  }

  isDrained(quietMs: number): boolean {
    return this.#first.isDrained(quietMs);
  }

  get traffic(): number {
    return this.#first.traffic + this.#lines.traffic;
  }

  isWorkingSince(time: number): boolean {
    return this.#first.isWorkingSince(time) || this.#lines.isWorkingSince(time);
  }

  async close(): Promise<void> {
    await Promise.all([this.#first.close(), this.#lines.close()]);
  }

  closeNow(): void {
    this.#first.closeNow();
    this.#lines.closeNow();
  }
}

/** Caps the client connections so that file descriptors remain for the disk and the peers. */
function withinDescriptors({ maxConnections, onWarning }: CompleteOptions): number {
  const limit = descriptorLimit();
  const allowed = connectionsWithin(limit);
  if (allowed >= maxConnections) return maxConnections;
  const message = `the limit of ${limit} file descriptors (ulimit -n) allows ${allowed} client connections, not ${maxConnections}`;
  onWarning({ component: 'clients', code: 'few_descriptors', message });
  return allowed;
}
