import type { Command, ErrorReply, Limits } from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';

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
  /** What this node proposes for all replicas whenever it leads. */
  readonly settings: Settings;
  /** Fills in the limits that depend on the current members. Default: `settings` apply unchanged. */
  readonly fitSettings?: ((settings: Settings) => Settings) | undefined;
  readonly findUrl: FindUrl;
  /** By default everything is allowed. */
  readonly authorise?: Authorise;
  /**
   * Whether clients can present a certificate. If not, root must keep a password or a token. Default: they
   * can.
   */
  readonly takesCertificates?: () => boolean;
  /** The audit log. Default: none. */
  readonly audit?: AuditOptions | undefined;
  /**
   * Receives the error when a read or a watch fails unexpectedly; its client gets `internal`. Default:
   * ignored.
   */
  readonly onInternal?: (error: unknown) => void;
  /** Records spans for requests. Default: no tracing. */
  readonly tracer?: Tracer | undefined;
  /** Requests of all connections that may wait for their answers. Default 131,072. */
  readonly maxInFlight?: number;
  /** Memory for those requests, including the ones still arriving, in bytes. Default 64 MiB. */
  readonly maxRequestMemoryBytes?: number;
  /** @internal The sampler of the node's memory. Default: there is always enough. */
  readonly headroom?: Headroom;
  /** @internal Whether the state may be older than one that this node has served, or than its joining. Default: it is not. */
  readonly isReplaying?: () => boolean;
  /**
   * Bulk work is throttled while it delays light clients by more than this many milliseconds; 0: never.
   * Default 5.
   */
  readonly maxQueueDelayMs?: number | undefined;
  /** Rate limits for callers. Default: none. */
  readonly rates?: RateLimits | undefined;
  /** The feature level that all members know. Default: the newest, as if there were no others. */
  readonly memberLevel?: () => number;
  /** Whether a follower forwards all writes to the leader. Default: only those whose context requests it. */
  readonly forwardWrites?: boolean;
  /** @deprecated Use {@link KvServiceOptions.forwardWrites}. */
  readonly passOn?: boolean;
}
