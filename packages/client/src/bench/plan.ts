import { invalidArgument } from '../errors.ts';
import { OptionReader } from './option-reader.ts';
import { OPERATION_KINDS, type OperationKind } from './target.ts';

/** The relative weight of each kind of operation. */
export type Mix = Partial<Record<OperationKind, number>>;

const DISTRIBUTIONS = ['uniform', 'sequential', 'zipfian'] as const;
const MAX_SECONDS = 86_400;

/** The description of a load, with all defaults filled in. Lengths are in bytes. */
export interface LoadPlan {
  mix: Mix;
  /** Length of every value. */
  valueBytes: number;
  /** Length of every key. */
  keyBytes: number;
  /** How many keys the operations are spread over. */
  keys: number;
  /**
   * `sequential` takes the keys in order; with `zipfian`, few keys get most of the operations
   * (exponent 0.99).
   */
  distribution: (typeof DISTRIBUTIONS)[number];
  /** The number of operations in flight across all connections. If a rate is set, this is a maximum. */
  inFlight: number;
  /** The open operations are spread evenly over this many connections. */
  connections: number;
  /**
   * Operations to start per second (open loop); null starts the next one when one has ended (closed
   * loop).
   */
  rate: number | null;
  /** The duration of the unmeasured warm-up before the first round. */
  warmupSeconds: number;
  /** Length of a round. */
  seconds: number;
  rounds: number;
  /** The same seed makes the same operations. */
  seed: number;
  /** Whether every key is put once before the load. Default: true if the mix has operations that need existing keys. */
  fill: boolean;
}

/** A load plan in which omitted fields take their defaults. */
export type LoadPlanInput = { [Name in keyof LoadPlan]?: LoadPlan[Name] | undefined };

/** Validates a plan and fills in the defaults. Throws an `invalid_argument` error that lists all mistakes at once. */
export function parsePlan(input: unknown): LoadPlan {
  const reader = new OptionReader(input);
  const mix = parseMix(reader);
  const plan: LoadPlan = {
    mix,
    valueBytes: reader.whole('valueBytes', 1, 1_048_576, 256),
    keyBytes: reader.whole('keyBytes', 16, 4096, 16),
    keys: reader.whole('keys', 1, 100_000_000, 1000),
    distribution: reader.oneOf('distribution', DISTRIBUTIONS, 'uniform'),
    inFlight: reader.whole('inFlight', 1, 65_536, 64),
    connections: reader.whole('connections', 1, 10_000, 1),
    rate: reader.has('rate', null) ? null : reader.positive('rate', 10_000_000, null),
    warmupSeconds: reader.has('warmupSeconds', 0) ? 0 : reader.positive('warmupSeconds', MAX_SECONDS, 2),
    seconds: reader.positive('seconds', MAX_SECONDS, 5),
    rounds: reader.whole('rounds', 1, 1000, 3),
    seed: reader.whole('seed', 0, 0xffff_ffff, 1),
    fill: reader.flag('fill', needsKeys(mix)),
  };
  reader.rejectUnknown();
  if (plan.connections > plan.inFlight)
    reader.addError('inFlight: expected at least the number of connections');
  if (reader.errors.length > 0) throw invalidArgument(`not a load plan: ${reader.errors.join('; ')}`);
  return plan;
}

function parseMix(reader: OptionReader): Mix {
  const parts = reader.object('mix', { put: 1 });
  const mix: Mix = {};
  for (const name of parts.names) {
    const kind = OPERATION_KINDS.find((each) => each === name);
    if (kind !== undefined) mix[kind] = parts.whole(kind, 1, 1_000_000, 1);
  }
  parts.rejectUnknown();
  if (parts.names.length === 0) reader.addError('mix: expected at least one kind of operation');
  for (const kind of ['cas', 'txn'] as const)
    if (mix.append !== undefined && mix[kind] !== undefined)
      reader.addError(
        `mix: append and ${kind} cannot be combined, because appends change the value that ${kind} expects`,
      );
  return mix;
}

function needsKeys(mix: Mix): boolean {
  return (['get', 'get-serializable', 'cas', 'txn', 'range'] as const).some(
    (kind) => mix[kind] !== undefined,
  );
}
