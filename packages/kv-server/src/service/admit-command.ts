import {
  decodeCommand,
  WireError,
  type CommandReader,
  type ErrorReply,
  type Operation,
} from '@seaworthy/client/wire';

import { refusal } from './refusals.ts';
import type { RequestCounters } from './request-counters.ts';
import type { KvServiceOptions } from './service-options.ts';

/**
 * Parses a command into `request` and counts it. Returns the command's operation, or a refusal if the command is
 * invalid or not authorised.
 */
export function admitCommand(
  request: CommandReader,
  encoded: Uint8Array,
  { limits, authorise }: KvServiceOptions,
  counters: RequestCounters,
): Operation | ErrorReply {
  try {
    const { op, isChecked } = request.read(encoded, limits);
    if (isChecked) throw new WireError('invalid_request', `${op} has flags that a client may not set`);
    counters.countRequest(op);
    return authorise?.(decodeCommand(encoded)) ?? op;
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    return refusal(error.code, error.message);
  }
}
