import {
  encodeCommand,
  encodeTransaction,
  encodeWatch,
  isReadOnly,
  type KeyRange,
  type Request,
  type Transaction,
} from '@seaworthy/client/wire';

import type { Result } from '../../service/intercept/interception.ts';
import { RECOVERING } from '../../service/refusals.ts';
import type { CallContext } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { asEtcd } from './cluster.ts';
import type { Header } from './messages.ts';
import type { EtcdStore } from './store.ts';

/** The part of a call's result that the interceptors learn of. A result without a header has its own `revision`. */
interface Response {
  readonly header?: Pick<Header, 'revision'> | undefined;
  readonly revision?: Int;
  readonly succeeded?: boolean | undefined;
}

/** Whether the server has interceptors, and they have yet to see a call. */
export function needsDecision({ service }: EtcdStore, { isIntercepted = false }: CallContext): boolean {
  return service.privileges.interception !== null && !isIntercepted;
}

/**
 * Lets the interceptors decide on a call of several steps before its first step, so that a refusal leaves nothing
 * behind. `describe` returns a request that covers everything that the steps can read or change. `run` carries them out
 * with the context that it receives.
 */
export function decideOnce<Value extends Response | undefined>(
  store: EtcdStore,
  call: CallContext,
  describe: () => Request,
  run: (allowed: CallContext) => Promise<Value>,
): Promise<Value> {
  const { service } = store;
  const { interception } = service.privileges;
  if (interception === null || call.isIntercepted === true) return run(call);
  const act = (): Promise<Value> => run({ ...call, isIntercepted: true });
  return asEtcd(store, call, () =>
    // A server that is still recovering does not know its users, so it cannot tell the interceptors who is calling.
    service.hasRecovered
      ? interception.aroundSteps(call.caller, encodeCommand(describe()), act, resultOf)
      : // oxlint-disable-next-line typescript/prefer-promise-reject-errors -- `asEtcd` maps refusals to errors
        Promise.reject(RECOVERING),
  );
}

/** The request for a transaction. */
export function requestFor(transaction: Transaction, serializable = false): Request {
  const body = encodeTransaction(transaction);
  return isReadOnly(transaction) ? { op: 'query', body, serializable } : { op: 'txn', body };
}

/** The request for a watch. */
export function watchOf(range: KeyRange): Request {
  const body = encodeWatch({ range, since: 0, waitMs: 0, previous: false, only: 'all' });
  return { op: 'watch', body };
}

/** Interceptors see the store's revisions, which are one lower than etcd's. */
function resultOf({ header, revision = 1, succeeded = true }: Response = {}): Result {
  return { revision: Number(header?.revision ?? revision) - 1, succeeded };
}
