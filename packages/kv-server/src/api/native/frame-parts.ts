import { forEachItem, replyBytes, WireError, type OutgoingReply } from '@seaworthy/client/wire';

/** Number of requests of a frame that are scheduled as one unit. */
export const REQUESTS_PER_PART = 512;
const MIN_REQUEST_BYTES = 40;

/**
 * The end index and size of the frame that starts with the reply at `start`. The frame has at most
 * `maxBytes`, unless a single reply is larger.
 */
export function endOfFrame(
  replies: readonly OutgoingReply[],
  start: number,
  maxBytes: number,
): readonly [end: number, bytes: number] {
  let bytes = 0;
  for (let end = start; end < replies.length; end++) {
    const more = replyBytes(replies[end] as OutgoingReply);
    if (end > start && 1 + bytes + more > maxBytes) return [end, bytes];
    bytes += more;
  }
  return [replies.length, bytes];
}

/**
 * Splits a request frame into parts that `decodeItems` can each decode as a frame. Throws {@link WireError}
 * if the frame is malformed or has more than `most` requests.
 */
export function partsOf(frame: Uint8Array, most: number): readonly [Uint8Array, ...Uint8Array[]] {
  // A frame this short cannot hold many well-formed requests.
  if (frame.length <= REQUESTS_PER_PART * MIN_REQUEST_BYTES) return [frame];
  const parts: Uint8Array[] = [];
  let count = 0;
  let begin = 0;
  forEachItem(frame, (_id, _start, end) => {
    if (++count > most) throw new WireError('invalid_request', `more than ${most} requests in a frame`);
    if (count % REQUESTS_PER_PART > 0 && end < frame.length) return;
    parts.push(frame.subarray(begin, end));
    begin = end - 1;
  });
  const [first = frame, ...others] = parts;
  return [first, ...others];
}
