import { Histogram } from '@seaworthy/replica/internal';

/** The default buckets of Prometheus, which etcd uses for gRPC. */
const HANDLING_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const BIDIRECTIONAL = ['/etcdserverpb.Watch/Watch', '/etcdserverpb.Lease/LeaseKeepAlive'];

/** What the meter needs to know of a method. */
interface MethodKind {
  readonly kind: 'unary' | 'stream';
  readonly isLongRunning?: boolean;
}

/** Counts the calls of one gRPC method. */
export class MethodMeter {
  readonly labels: Readonly<Record<string, string>>;
  started = 0;
  /** Finished calls by status code. The usual failure starts at 0, because `rate` misses the first sample of a series. */
  readonly handled = new Map([
    ['ok', 0],
    ['unavailable', 0],
  ]);
  /** Null for streams and for calls that wait on purpose, such as for a lock: their duration is no latency. */
  readonly handling: Histogram | null;
  receivedBytes = 0;
  sentBytes = 0;

  constructor(path: string, { kind, isLongRunning = false }: MethodKind) {
    const [, service = '', method = ''] = path.split('/');
    const type = kind === 'unary' ? kind : BIDIRECTIONAL.includes(path) ? 'bidi_stream' : 'server_stream';
    this.labels = { grpc_method: method, grpc_service: service, grpc_type: type };
    this.handling = kind === 'unary' && !isLongRunning ? new Histogram(HANDLING_BOUNDS) : null;
  }

  /** A call has ended with the status `code`, after `ms`. */
  end(code: string, ms: number): void {
    this.handled.set(code, (this.handled.get(code) ?? 0) + 1);
    this.handling?.observe(ms);
  }
}

/** Counts gRPC calls by method. A method is listed from its first call on, which keeps a scrape small. */
export class GrpcMeter {
  readonly #methods = new Map<string, MethodMeter>();

  /** Lists one method of each kind that etcd's dashboard asks for, so that an idle node shows 0 there. */
  constructor() {
    this.#meterOf('/etcdserverpb.KV/Range', { kind: 'unary' });
    for (const path of BIDIRECTIONAL) this.#meterOf(path, { kind: 'stream' });
  }

  get methods(): readonly MethodMeter[] {
    return [...this.#methods.values()];
  }

  /** Counts the start of a call. `path` must be that of an existing method, or clients could add series at will. */
  begin(path: string, method: MethodKind): MethodMeter {
    const meter = this.#meterOf(path, method);
    meter.started++;
    return meter;
  }

  #meterOf(path: string, method: MethodKind): MethodMeter {
    let meter = this.#methods.get(path);
    if (meter === undefined) this.#methods.set(path, (meter = new MethodMeter(path, method)));
    return meter;
  }
}
