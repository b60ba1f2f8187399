import { Histogram } from '@seaworthy/replica/internal';

/** The default buckets of Prometheus, which etcd uses for gRPC. */
const HANDLING_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const BIDIRECTIONAL = ['/etcdserverpb.Watch/Watch', '/etcdserverpb.Lease/LeaseKeepAlive'];

/** The properties of a gRPC method that the meter needs. */
interface MethodKind {
  readonly kind: 'unary' | 'stream';
  readonly isLongRunning?: boolean;
}

/** Counts the calls of one gRPC method. */
export class MethodMeter {
  readonly labels: Readonly<Record<string, string>>;
  started = 0;
  /**
   * The number of finished calls for each status code. The most common failure code is listed from the start with a
   * count of 0, because Prometheus's `rate` misses the first sample of a new series.
   */
  readonly handled = new Map([
    ['ok', 0],
    ['unavailable', 0],
  ]);
  /**
   * The durations of the calls. Null for streams and for calls that wait on purpose, such as lock requests, because
   * their duration is not a measure of latency.
   */
  readonly handling: Histogram | null;
  receivedBytes = 0;
  sentBytes = 0;

  constructor(path: string, { kind, isLongRunning = false }: MethodKind) {
    const [, service = '', method = ''] = path.split('/');
    const type = kind === 'unary' ? kind : BIDIRECTIONAL.includes(path) ? 'bidi_stream' : 'server_stream';
    this.labels = { grpc_method: method, grpc_service: service, grpc_type: type };
    this.handling = kind === 'unary' && !isLongRunning ? new Histogram(HANDLING_BOUNDS) : null;
  }

  /** Records a call that ended with the status `code` after `ms` milliseconds. */
  end(code: string, ms: number): void {
    this.handled.set(code, (this.handled.get(code) ?? 0) + 1);
    this.handling?.observe(ms);
  }
}

/**
 * Counts gRPC calls by method. A method appears in the metrics only after its first call, which keeps scrapes small.
 */
export class GrpcMeter {
  readonly #methods = new Map<string, MethodMeter>();

  /**
   * Registers one method of each kind that etcd's dashboard queries, so that the dashboard shows 0 for an idle node.
   */
  constructor() {
    this.#meterOf('/etcdserverpb.KV/Range', { kind: 'unary' });
    for (const path of BIDIRECTIONAL) this.#meterOf(path, { kind: 'stream' });
  }

  get methods(): readonly MethodMeter[] {
    return [...this.#methods.values()];
  }

  /**
   * Counts the start of a call. `path` must name an existing method, because clients could otherwise create any number
   * of time series.
   */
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
