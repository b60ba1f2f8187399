import type { Channel } from './handshake.ts';

/**
 * The path at which each channel is served. `v1` is the version of the path layout. The protocol version is sent in the
 * greeting.
 */
export const CHANNEL_PATH: Readonly<Record<Channel, string>> = {
  messages: '/raft/v1/messages',
  snapshot: '/raft/v1/snapshot',
  question: '/raft/v1/question',
};
