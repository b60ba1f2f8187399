import { encodeCommand, type ErrorReply } from '@seaworthy/client/wire';

import type { KvService } from './kv-service.ts';
import { TRUSTED } from './request-context.ts';

const KEY = Uint8Array.of(0);

/**
 * Reads a key for the server itself, and resolves with the refusal, or null. After a linearizable probe, a majority has
 * confirmed the leader and every acknowledged write is applied here.
 */
export function probeRead(service: KvService, serializable: boolean): Promise<ErrorReply | null> {
  const command = encodeCommand({ op: 'get', key: KEY, serializable });
  return new Promise((resolve) =>
    service.execute(command, (reply) => resolve(reply.ok ? null : reply.refusal), TRUSTED),
  );
}
