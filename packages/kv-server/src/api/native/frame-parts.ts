import { forEachItem, replyBytes, WireError, type OutgoingReply } from '@seaworthy/client/wire';

/** Requests of a frame that are taken together. */
export const REQUESTS_PER_PART = 512;
const MIN_REQUEST_BYTES = 40;

/** Where the frame ends that begins with the reply at `start`, and its bytes: at most `maxBytes`, unless a single reply has more. */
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
 * A frame of requests in parts, each of which `decodeItems` takes for a frame. Throws {@link WireError} if it is malformed or
 * has more than `most` requests.
 */
export function partsOf(frame: Uint8Array, most: number): readonly [Uint8Array, ...Uint8Array[]] {
  // It cannot have many, unless they are malformed.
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
