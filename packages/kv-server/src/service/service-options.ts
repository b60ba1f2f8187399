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
  /** Fills in the limits that follow from the members as they are now. Default: `settings` hold as they are. */
  readonly fitSettings?: ((settings: Settings) => Settings) | undefined;
  readonly findUrl: FindUrl;
  /** By default everything is allowed. */
  readonly authorise?: Authorise;
  /** Whether clients can show a certificate. If not, root must keep a password or a token. Default: they can. */
  readonly takesCertificates?: () => boolean;
  /** Writes down who asks for what. Default: nobody does. */
  readonly audit?: AuditOptions | undefined;
  /** Hears why the answer to a read or a watch could not be made. Its client gets `internal`. Default: nobody does. */
  readonly onInternal?: (error: unknown) => void;
  /** Records what becomes of requests. Default: nobody does. */
  readonly tracer?: Tracer | undefined;
  /** Requests of all connections that may wait for their answers. Default 131,072. */
  readonly maxInFlight?: number;
  /** Bytes that they may take, those that are still arriving among them. Default 64 MiB. */
  readonly maxRequestMemoryBytes?: number;
  /** @internal The memory that is left for long answers. Default: there is always enough. */
  readonly headroom?: Headroom;
  /** @internal Whether this node has yet to apply the entry that made it a member. Default: it has. */
  readonly isReplaying?: () => boolean;
  /** Bulk work gives way while it holds up light clients for longer than this, in milliseconds; 0: never. Default 5. */
  readonly maxQueueDelayMs?: number | undefined;
  /** What callers may send per second. Default: as much as they like. */
  readonly rates?: RateLimits | undefined;
  /** The feature level that all members know. Default: the newest, as if there were no others. */
  readonly memberLevel?: () => number;
  /** Whether all writes are passed on to the leader where another node leads. Default: those that ask for it. */
  readonly forwardWrites?: boolean;
  /** @deprecated Use {@link KvServiceOptions.forwardWrites}. */
  readonly passOn?: boolean;
}
