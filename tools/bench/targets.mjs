import { round, sum } from '@seaworthy/test-support';

import { pairedRatio } from './report.mjs';

export const atLeast = (limit) => ({ text: `≥ ${limit}`, holds: (value) => value >= limit });
export const atMost = (limit) => ({ text: `≤ ${limit}`, holds: (value) => value <= limit });
const below = (limit) => ({ text: `< ${limit}`, holds: (value) => value < limit });
export const NONE = { text: 'none', holds: () => undefined };

const rowOf = ({ loads, parts = [] }, shape) => [...loads, ...parts].find((row) => row.shape === shape);
/** The total number of errors. A load lists its errors by error code, and a part lists them by round. */
const errorsOf = ({ errors = {} }) => sum(errors.all ?? Object.values(errors));

/** Compares one figure of a row with the same figure of another system in the same rounds. */
const ratio =
  (shape, figure, other, system = 'seaworthy') =>
  (report) => {
    const row = rowOf(report, shape);
    const measured = pairedRatio(row, figure, system, other);
    if (measured === undefined) return undefined;
    const [ours, theirs] = [row.systems[system], row.systems[other]];
    return {
      seaworthy: ours[figure].median,
      other: theirs[figure].median,
      against: theirs.label ?? other,
      measured,
      errors: errorsOf(ours),
    };
  };

function transactionToPut(report) {
  const [transaction, put] = ['transactions of 3 operations', 'put 256 B, 1000 in flight'].map(
    (shape) => rowOf(report, shape)?.systems.seaworthy,
  );
  if (transaction === undefined || put === undefined) return undefined;
  const [seaworthy, other] = [transaction.serverMicros.median, put.serverMicros.median];
  const errors = errorsOf(transaction) + errorsOf(put);
  return { seaworthy, other, against: 'its put', measured: round(seaworthy / other), errors };
}

const event = (name, figure) => (report) => {
  const measured = report.events[name]?.[figure];
  return measured === undefined ? undefined : { measured };
};

const latencies = (measure, shape) =>
  ['p50', 'p99'].map((figure) => [`${measure}: ${figure}, ms`, below(1), ratio(shape, figure, 'etcd')]);

const PUT = 'put 256 B, 1 in flight';
const GET = 'linearizable get 256 B, 1 in flight';
const WATCHERS = 'one change to 1,000 watchers';

/**
 * The project's performance targets. Each is either a ratio measured on one machine in one run, or a bound that follows
 * from the server's settings.
 */
const TARGETS = [
  ['restart of one node, ms', atMost(5), ratio('restart', 'ms', 'node')],
  ['restart of one node, ms', NONE, ratio('restart', 'ms', 'etcd')],
  ['first start with peer port 0, ms', atMost(5), ratio('first start, any peer port', 'ms', 'node')],
  ['first start with the split-brain wait, ms', NONE, ratio('first start', 'ms', 'node')],
  ['first start with the split-brain wait, ms', NONE, ratio('first start', 'ms', 'etcd')],
  ['seaworthy get, ms', atMost(2), ratio('seaworthy get', 'ms', 'node')],
  ['seaworthy get, ms', NONE, ratio('seaworthy get', 'ms', 'etcd')],
  ['porcupine check, ms', atMost(2), ratio('porcupine check', 'ms', 'node')],
  ['memory, empty and idle, MiB', atMost(2), ratio('idle memory', 'MiB', 'node')],
  ['memory after a burst, MiB', NONE, ratio('memory after a burst', 'MiB', 'node')],
  ['idle CPU of three nodes, % of a core', atMost(1), ratio('idle CPU', 'percent', 'etcd')],
  ['put, 1 in flight: per second', atLeast(1.3), ratio(PUT, 'perSecond', 'etcd')],
  ...latencies('put, 1 in flight', PUT),
  ['put, 1 in flight: p50, ms', atMost(1.6), ratio(PUT, 'p50', 'floor')],
  ['linearizable get, 1 in flight: per second', atLeast(1.3), ratio(GET, 'perSecond', 'etcd')],
  ...latencies('linearizable get, 1 in flight', GET),
  ...latencies('put, 50/s, just started', 'cold put'),
  ...['p50', 'p99'].flatMap((figure) => [
    [`put, 50/s, just started: ${figure}, ms`, atMost(1.5), ratio('cold put', figure, 'floor')],
    [`put, 50/s, after ten minutes: ${figure}, ms`, atMost(1.5), ratio('steady put', figure, 'floor')],
  ]),
  ...latencies('linearizable get, 50/s, just started', 'cold linearizable get'),
  ['put, 64 in flight: per second', atLeast(0.45), ratio('put 256 B, 64 in flight', 'perSecond', 'floor')],
  [
    'put, 1000 in flight: per second',
    atLeast(0.35),
    ratio('put 256 B, 1000 in flight', 'perSecond', 'floor'),
  ],
  [
    'etcdctl check perf --load l: slowest, ms',
    atMost(1),
    ratio('etcdctl check perf --load l', 'slowestMs', 'etcd'),
  ],
  ['transaction of 3 operations: server CPU, µs', atMost(3), transactionToPut],
  [`${WATCHERS}, ms`, atMost(1), ratio(WATCHERS, 'ms', 'etcd')],
  [`${WATCHERS} by etcd's API, ms`, atMost(1), ratio(WATCHERS, 'ms', 'etcd', "seaworthy, etcd's API")],
  [
    "lease renewals by etcd's API: per second",
    atLeast(1),
    ratio("renewals of a lease, by etcd's API", 'perSecond', 'etcd'),
  ],
  ...[
    ['linearizable get 256 B, 1000 in flight', 2],
    ['transactions of 3 operations', 2],
    ['put 256 B, 1000 in flight', 3],
  ].map(([load, times]) => [
    `${load}, by etcd's API: per second`,
    atLeast(times),
    ratio(`${load}, by etcd's API`, 'perSecond', 'etcd'),
  ]),
  ['aged store: server CPU per put, µs', atMost(1.25), ratio('aged store', 'serverMicros', 'new')],
  ['aged store: peak memory, MiB', atMost(1.1), ratio('memory of an aged store', 'MiB', 'early')],
  ['a node joins with a million keys, s', atMost(3), ratio('join, 1000000 keys', 'seconds', 'restart')],
  ...[64, 1000].flatMap((inFlight) => {
    const shape = `put per CPU second, ${inFlight} in flight`;
    return [
      [`binary replica: ${shape}`, atLeast(0.8), ratio(shape, 'puts', 'seaworthy', 'binary replica')],
      [`JSON replica: ${shape}`, NONE, ratio(shape, 'puts', 'seaworthy', 'JSON replica')],
    ];
  }),
  [
    'leader killed to first successful put, in election timeouts',
    atMost(2),
    event('leader killed', 'longest, in election timeouts'),
  ],
  ['a node joins under full load, s', atMost(25), event('node added', 'votes after s')],
  ['longest stall by a snapshot, ms', atMost(50), event('snapshot', 'longest stall ms')],
  ['memory per key of 64 B with 256 B, bytes', atMost(1024), event('memory', 'bytes per key')],
];

/** Returns a line for each target that the report has figures for. */
export function compareWithTargets(report) {
  return TARGETS.flatMap(([measure, target, read]) => {
    const found = read(report);
    return found === undefined ? [] : [targetLine(measure, target, found)];
  });
}

/** Puts a figure beside its target, which counts as missed if any operation failed, however fast they were. */
export function targetLine(measure, { text, holds }, { errors = 0, ...figures }) {
  const line = { measure, ...figures, target: text, reached: holds(figures.measured) };
  return errors === 0 ? line : { ...line, reached: false, errors };
}
