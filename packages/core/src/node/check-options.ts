import { RaftError } from '../errors.ts';
import { whyUnknownOption } from '../system/unknown-options.ts';
import { whyNoSnapshots } from './capture.ts';
import type { NodeOptions, NodeWarning } from './types.ts';
import { isPromise, kindOf } from './values.ts';

type Options = NodeOptions<unknown>;
/** Returns a description of the expected value, or null if the value is acceptable. */
type Check = (value: unknown) => string | null;

const optional =
  (expected: string, accepts: (value: unknown) => boolean): Check =>
  (value) =>
    value === undefined || value === null || accepts(value) ? null : expected;

const port =
  (example: string, ...methods: readonly string[]): Check =>
  (value) => {
    const has = (name: string): boolean =>
      typeof (value as Record<string, unknown> | null | undefined)?.[name] === 'function';
    if (methods.every(has)) return null;
    return `an object with ${methods.join('(), ')}(), such as ${example}${isPromise(value) ? ' (is an await missing?)' : ''}`;
  };

const oneOf = (...values: readonly unknown[]): Check =>
  optional(values.map((value) => JSON.stringify(value)).join(' or '), (value) => values.includes(value));

// A numeric string, such as an environment variable, is accepted, because it behaves like a number in comparisons and
// subtractions.
const amount = optional('a number of 0 or more', (value) => Number(value) >= 0);
const count = optional(
  'a whole number of 0 or more',
  (value) => Number(value) >= 0 && Math.floor(Number(value)) === Number(value),
);
const callback = optional('a function', (value) => typeof value === 'function');
const checkedWithSettings: Check = () => null;

const CHECKS: Readonly<Record<keyof Options, Check>> = {
  id: checkedWithSettings,
  voters: (value) => (Array.isArray(value) ? null : 'an array of node ids'),
  addresses: (value) =>
    value === undefined || kindOf(value) === 'object' ? null : 'an object of addresses by node id',
  logStore: port('logStore of `await openStorage(…)`', 'load', 'append'),
  snapshotStore: port('snapshotStore of `await openStorage(…)`', 'latest'),
  transport: port('createWebSocketTransport(…)', 'start', 'send', 'setPeers'),
  stateMachine: port('an instance of your class', 'apply'),
  clock: port('systemClock', 'monotonicNow', 'schedule', 'defer'),
  random: port('systemRandom', 'uint32'),
  onEvent: callback,
  applyGate: callback,
  wrapSnapshot: callback,
  watchSteps: callback,
  heartbeatMs: checkedWithSettings,
  electionTimeoutMs: checkedWithSettings,
  snapshotEveryEntries: amount,
  snapshotEveryBytes: amount,
  snapshotBytesPerSecond: (value) => (value === undefined || Number(value) > 0 ? null : 'a number above 0'),
  keepEntries: count,
  keepEntriesForSlow: count,
  maxLogMemoryBytes: amount,
  maxAppendBytes: amount,
  maxUncommittedBytes: amount,
  maxUnappliedBytes: amount,
  maxCommandBytes: amount,
  committed: optional('a position { term, index }', (value) => {
    const { term, index } = value as Record<string, unknown>;
    return Number.isSafeInteger(term) && Number.isSafeInteger(index);
  }),
  forwardProposals: optional('true or false', (value) => value !== 'false'),
  leases: (value) => (value === undefined || kindOf(value) === 'object' ? null : '{ maxClockDrift }'),
  removedLeader: oneOf('hand-over', 'step-down'),
  voteWhenEmpty: oneOf(true, false),
  callbackErrors: oneOf('warn', 'fail'),
};

/**
 * Fails with `invalid_argument` if an option is unknown or has a value that cannot work. Returns warnings for options
 * that are merely suspicious.
 */
export function checkOptions(options: Options): NodeWarning[] {
  if (kindOf(options) !== 'object') throw invalid(`expected an object of options, got ${kindOf(options)}`);
  const unknown =
    whyUnknownOption('startNode', options, CHECKS) ??
    whyUnknownOption("startNode's leases", options.leases, { maxClockDrift: true });
  if (unknown !== null) throw invalid(unknown);
  for (const [name, check] of Object.entries(CHECKS)) {
    const value: unknown = options[name as keyof Options];
    const expected = check(value);
    const got =
      typeof value === 'number' || typeof value === 'string' ? `${kindOf(value)} ${value}` : kindOf(value);
    if (expected !== null) throw invalid(`expected ${name} to be ${expected}, got ${got}`);
  }
  // Every function inherits an `apply` method, so a class or function could be mistaken for a state machine.
  if (typeof options.stateMachine === 'function' && !Object.hasOwn(options.stateMachine, 'apply'))
    throw invalid(
      'expected stateMachine to be an object, got a class or function: call it, with `new` if it is a class',
    );
  const missing = whyNoSnapshots(options.stateMachine);
  return missing === null ? [] : [{ type: 'warning', code: 'suspicious_option', message: missing }];
}

function invalid(message: string): RaftError {
  return new RaftError('invalid_argument', message);
}
