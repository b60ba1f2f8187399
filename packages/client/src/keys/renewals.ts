import { isSeaworthyError, SeaworthyError } from '../errors.ts';
import type { CallOptions } from '../options.ts';
import { linkSignals } from '../util/abort.ts';
import { encodeTransaction, RenewalBatcher, renewalOf, type Transaction } from '../wire/index.ts';
import type { Backend } from './backend.ts';
import { remainderOf } from './put-keys.ts';
import { toTransactionResult, type TransactionPart, type TransactionResult } from './transaction-results.ts';

/**
 * Who renews a lease. A `call` of `transaction` takes effect at most once. The renewals of a `Lease` are background
 * work and may be repeated; they are `urgent` if they must not wait behind long messages.
 */
type Kind = 'call' | 'background' | 'urgent';

/** The result of a transaction that renews one lease. */
interface Renewed extends TransactionResult {
  readonly results: readonly [Extract<TransactionPart, { did: 'lease' }>];
}

interface Renewal {
  readonly lease: number;
  /** The renewal's signal, and what is left of its timeout. */
  readonly rest: () => CallOptions;
  readonly resolve: (result: Renewed) => void;
  readonly reject: (error: unknown) => void;
}

const batchers = new WeakMap<Backend, Partial<Record<Kind, RenewalBatcher<Renewal>>>>();

/**
 * The lease of a transaction that only renews that lease, if the call may share a request with others. A call with a
 * signal or a timeout may not, because ending the request early would leave the outcomes of the others unknown. A
 * traced call needs a request of its own for its span.
 */
export function sharedRenewalIn(
  backend: Backend,
  { if: comparisons, then, else: otherwise }: Transaction,
  { signal, timeoutMs }: CallOptions,
): number | null {
  const [action] = then;
  if (action?.do !== 'renew' || comparisons.length + then.length + otherwise.length > 1) return null;
  return signal === undefined && timeoutMs === undefined && backend.isTraced !== true ? action.lease : null;
}

/** Renews a lease, in one transaction with the renewals of the same kind that the client begins at the same moment. */
export function renew(backend: Backend, kind: Kind, lease: number, options: CallOptions): Promise<Renewed> {
  return new Promise((resolve, reject) =>
    batcherOf(backend, kind).add({ lease, rest: remainderOf(backend, options), resolve, reject }),
  );
}

function batcherOf(backend: Backend, kind: Kind): RenewalBatcher<Renewal> {
  let ofClient = batchers.get(backend);
  if (ofClient === undefined) batchers.set(backend, (ofClient = {}));
  return (ofClient[kind] ??= newBatcher(backend, kind));
}

function newBatcher(backend: Backend, kind: Kind): RenewalBatcher<Renewal> {
  // Each lease has a timer of its own, and microtasks run between timers, so these batches wait for the end of the tick.
  const defer = kind === 'call' ? undefined : (flush: () => void): void => backend.clock.defer(flush);
  return new RenewalBatcher((renewals) => void send(backend, kind, renewals), defer);
}

/** The request ends as soon as any of its renewals must end. Each renewal then continues alone, if it may. */
async function send(backend: Backend, kind: Kind, renewals: readonly Renewal[]): Promise<void> {
  const { timeoutMs, signals } = strictestOf(renewals);
  const linked = signals.length > 1 ? linkSignals(...signals) : undefined;
  const options = { timeoutMs, signal: linked?.signal ?? signals[0], isBackground: kind !== 'call' };
  try {
    const body = encodeTransaction(renewalOf(renewals.map(({ lease }) => lease)));
    const answer = await (kind === 'urgent' ? backend.renew : backend.transact)(body, options);
    const { succeeded, revision, results } = toTransactionResult(answer, 0);
    renewals.forEach(({ resolve }, at) => {
      const result = results[at];
      if (result?.did !== 'lease')
        throw new SeaworthyError('protocol', 'the server sent no result for lease');
      resolve({ succeeded, revision, results: [result] });
    });
  } catch (error) {
    const continuesAlone = renewals.length > 1 && (kind !== 'call' || mayConcernOneLease(error));
    for (const renewal of renewals) {
      if (continuesAlone) void send(backend, kind, [renewal]);
      else renewal.reject(error);
    }
  } finally {
    linked?.unlink();
  }
}

/** The shortest timeout of the renewals, and all their signals. */
function strictestOf(renewals: readonly Renewal[]): {
  readonly timeoutMs: number | undefined;
  readonly signals: readonly AbortSignal[];
} {
  let shortestMs: number | undefined;
  const signals: AbortSignal[] = [];
  for (const { rest } of renewals) {
    const { timeoutMs, signal } = rest();
    if (timeoutMs !== undefined) shortestMs = Math.min(timeoutMs, shortestMs ?? Infinity);
    if (signal !== undefined) signals.push(signal);
  }
  return { timeoutMs: shortestMs, signals };
}

/** Permissions and interceptors refuse a whole transaction because of one lease. It then has had no effect. */
function mayConcernOneLease(error: unknown): boolean {
  return isSeaworthyError(error) && (error.code === 'permission_denied' || error.code === 'refused');
}
