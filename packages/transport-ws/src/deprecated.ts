import type { PeerRejection } from './hooks.ts';

/** @deprecated Use {@link PeerRejection}. */
export type Objection = PeerRejection;
