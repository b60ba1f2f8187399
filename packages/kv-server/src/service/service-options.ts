import type { Command, ErrorReply, Limits } from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';
import type { OptionNames } from '@seaworthy/core/internal';

import type { Headroom } from '../admission/headroom.ts';
import type { RateLimits } from '../admission/rate-limiter.ts';
import type { Settings } from '../machine/entries/settings.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import type { Tracer } from '../tracing/tracer.ts';
import type { AuditOptions } from './auth/audit.ts';
import type { FindUrl } from './refusals.ts';

/** Decides whether a request may be carried out; null means that it may. */
export type Authorise = (command: Command) => ErrorReply | null;

export interface KvServiceOptions {
  readonly stateMachine: KvStateMachine;
  readonly clock: Clock;
  readonly limits: Limits;
  /** The settings that this node proposes for all replicas whenever it is the leader. */
  readonly settings: Settings;
  /** Fills in the limits that depend on the current members. Default: `settings` apply unchanged. */
  readonly fitSettings?: ((settings: Settings) => Settings) | undefined;
  /** @internal The most memory that users, roles and tokens may take now. Default 128 MiB. */
  readonly maxAccessBytes?: (() => number) | undefined;
  readonly findUrl: FindUrl;
  /** By default everything is allowed. */
  readonly authorise?: Authorise;
  /**
   * Whether clients can authenticate with a certificate. If they cannot, root must keep a password or a token. Default
   * true.
   */
  readonly takesCertificates?: () => boolean;
  /** The audit log. Default: none. */
  readonly audit?: AuditOptions | undefined;
  /**
   * Receives the error when a read or a watch fails unexpectedly. The client gets the code `internal`. By default, the
   * error is ignored.
   */
  readonly onInternal?: (error: unknown) => void;
  /** Records spans for requests. Default: no tracing. */
  readonly tracer?: Tracer | undefined;
  /** The maximum number of requests, across all connections, that may be waiting for their answers. Default 131,072. */
  readonly maxInFlight?: number;
  /** The memory limit for waiting requests, including requests that are still arriving, in bytes. Default 64 MiB. */
  readonly maxRequestMemoryBytes?: number;
  /** @internal The sampler of the node's memory. By default, the service assumes that there is always enough memory. */
  readonly headroom?: Headroom;
  /**
   * @internal Whether the state may be older than a state that this node has already served, or older than the point at
   * which the node joined. Default false.
   */
  readonly isReplaying?: () => boolean;
  /**
   * Bulk work is throttled while it delays light clients, which have few requests in flight, by more than this many
   * milliseconds. 0 turns throttling off. Default 5.
   */
  readonly maxQueueDelayMs?: number | undefined;
  /** Rate limits for callers. Default: none. */
  readonly rates?: RateLimits | undefined;
  /**
   * The highest feature level that all members support. The default is the newest level, as if there were no other
   * members.
   */
  readonly memberLevel?: () => number;
  /**
   * Whether a follower forwards all writes to the leader. By default, it forwards only the writes whose context asks
   * for it.
   */
  readonly forwardWrites?: boolean;
}

export const OPTION_NAMES: OptionNames<KvServiceOptions> = {
  stateMachine: true,
  clock: true,
  limits: true,
  settings: true,
  fitSettings: true,
  maxAccessBytes: true,
  findUrl: true,
  authorise: true,
  takesCertificates: true,
  audit: true,
  onInternal: true,
  tracer: true,
  maxInFlight: true,
  maxRequestMemoryBytes: true,
  headroom: true,
  isReplaying: true,
  maxQueueDelayMs: true,
  rates: true,
  memberLevel: true,
  forwardWrites: true,
};
