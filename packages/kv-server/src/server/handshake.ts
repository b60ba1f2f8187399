import type { NativeApiOptions } from '../api/native/native-api.ts';
import type { NodeMonitor } from '../health/node-monitor.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { FindUrl } from '../service/refusals.ts';
import type { CompleteOptions } from './server-options.ts';

interface Parts {
  /** Its `node` and `membership` are null until the server has recovered its data. */
  readonly monitor: Pick<NodeMonitor, 'node' | 'membership' | 'readiness'>;
  readonly stateMachine: KvStateMachine;
  readonly findUrl: FindUrl;
}

/** What a server reports about itself and its cluster in the handshake with a native client. */
export function handshakeOf(
  { id, clusterId, tracing }: CompleteOptions,
  { monitor, stateMachine: { floor }, findUrl }: Parts,
): ReturnType<NativeApiOptions['welcome']> {
  const { node, membership } = monitor;
  const { leader = null, voters = [] } = node?.status() ?? {};
  const identity = membership?.memberIdentity?.identity ?? '';
  return {
    node: node?.id ?? id,
    cluster: clusterId,
    // A cluster that was adopted from legacy data has an empty identity, which is omitted.
    ...(identity === '' ? {} : { identity }),
    ...(floor === 0 ? {} : { floor }),
    memberUrls: voters.flatMap((voter) => (voter === node?.id ? [] : (findUrl(voter) ?? []))),
    leader,
    ready: monitor.readiness().every(({ ok }) => ok),
    ...(tracing ? { traces: true } : {}),
  };
}
