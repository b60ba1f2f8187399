// The loads for the benchmarks. A shape consists of a name, a plan for `runLoad`, and a list of systems that it skips.
// The shapes of a group are measured on the same clusters, which start empty.

const KEYS = 10_000;
const IN_FLIGHT = [1, 8, 64, 256, 1000];
const MANY_CONNECTIONS = 100;
const KIB = 1024;
/** The maximum number of open operations in a load with a fixed rate. */
const MOST_OPEN = 8192;

const flights = (name, ...steps) => steps.map((inFlight) => `${name} 256 B, ${inFlight} in flight`);
/** The named sets of shapes that `--only` can select. */
const SETS = {
  targets: [
    ...flights('put', 1, 64, 1000),
    ...flights('linearizable get', 1),
    'transactions of 3 operations',
  ],
  // These loads also run on ZooKeeper and NATS.
  basic: [
    ...flights('put', 1, 64, 1000),
    ...flights('linearizable get', 1, 64, 1000),
    ...flights('serializable get', 1000),
  ],
  // The loads of the throughput and latency tables of docs/benchmarks.md.
  summary: [
    ...flights('put', ...IN_FLIGHT),
    ...flights('linearizable get', 1, 64, 1000),
    'put 256 B at half of the maximum rate',
    'put 256 B, 1000 in flight, 100 connections',
    'linearizable get 256 B, 1000 in flight, 100 connections',
    '50 gets to 50 puts',
    'compare and set',
    'transactions of 3 operations',
    'renewals of a lease',
    'ranges of 1,000 keys',
  ],
};

function shape(name, plan, { quick = false, without = [], ...more } = {}) {
  const sets = Object.keys(SETS).filter((set) => SETS[set].includes(name));
  return { name, sets, quick, without, plan: { keys: KEYS, connections: 1, ...plan }, ...more };
}

/** Creates a shape of the load `name` for each number of operations in flight, all on one connection. */
function ladder(name, plan, { steps = IN_FLIGHT, quick = [], ...more } = {}) {
  return steps.map((inFlight) =>
    shape(
      `${name}, ${inFlight} in flight`,
      { ...plan, inFlight },
      { quick: quick.includes(inFlight), ...more },
    ),
  );
}

function spread(name, plan, more) {
  const spreadOut = { ...plan, inFlight: 1000, connections: MANY_CONNECTIONS };
  return shape(`${name}, 1000 in flight, ${MANY_CONNECTIONS} connections`, spreadOut, more);
}

const put = { mix: { put: 1 }, valueBytes: 256 };
const bigPut = { mix: { put: 1 }, valueBytes: KIB };
const get = { mix: { get: 1 }, valueBytes: 256 };
const localGet = { mix: { 'get-serializable': 1 }, valueBytes: 256 };
const writesOnly = { without: ['floor'] };

/**
 * Imitates `etcdctl check perf`: each client has its own connection, and the clients put 1 KiB values under 256-byte
 * keys at a fixed rate.
 */
function checkPerf(load, rate, clients) {
  const plan = { ...bigPut, keyBytes: 256, keys: 1_000_000, rate, inFlight: clients, connections: clients };
  return shape(`check perf ${load}: ${rate} puts/s by ${clients} clients`, plan, writesOnly);
}

export const GROUPS = [
  {
    name: 'puts and gets',
    shapes: [
      ...ladder('put 256 B', put, { quick: [1, 64, 1000] }),
      // This comes directly after the load that measures the maximum rate, because the speed of a virtual machine
      // varies from minute to minute.
      shape(
        'put 256 B at half of the maximum rate',
        { ...put, inFlight: MOST_OPEN },
        { quick: true, halfOf: 'put 256 B, 1000 in flight' },
      ),
      spread('put 256 B', put),
      ...ladder('linearizable get 256 B', get, { steps: [1, 64, 1000], quick: [1000], ...writesOnly }),
      spread('linearizable get 256 B', get, writesOnly),
      ...ladder('serializable get 256 B', localGet, { steps: [64, 1000], ...writesOnly }),
    ],
  },
  { name: 'put 1 KiB', shapes: [...ladder('put 1 KiB', bigPut), spread('put 1 KiB', bigPut)] },
  { name: 'check perf', shapes: [checkPerf('l', 8000, 500), checkPerf('xl', 15_000, 1000)] },
  {
    name: 'mixes',
    shapes: [
      shape('90 gets to 10 puts', { mix: { get: 90, put: 10 }, inFlight: 1000 }, writesOnly),
      shape('50 gets to 50 puts', { mix: { get: 50, put: 50 }, inFlight: 1000 }, writesOnly),
      shape('compare and set', { mix: { cas: 1 }, inFlight: 1000 }, writesOnly),
      shape(
        'transactions of 3 operations',
        { mix: { txn: 1 }, inFlight: 1000 },
        { quick: true, ...writesOnly },
      ),
      shape('renewals of a lease', { mix: { renew: 1 }, inFlight: 1000 }, { quick: true, ...writesOnly }),
      shape('ranges of 1,000 keys', { mix: { range: 1 }, inFlight: 1000 }, { quick: true, ...writesOnly }),
      shape('append 64 B', { mix: { append: 1 }, valueBytes: 64, inFlight: 1000 }, { without: ['etcd'] }),
    ],
  },
];

/** The plan of the shape with this name. */
export function planOf(name) {
  return GROUPS.flatMap(({ shapes }) => shapes).find((each) => each.name === name).plan;
}
