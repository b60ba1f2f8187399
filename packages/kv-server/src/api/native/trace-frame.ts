import { decodeTrace, forEachItem, TRACE_BYTES, type TraceContext } from '@seaworthy/client/wire';

const MAX_TRACES = 1_024;

/** The trace contexts in a frame, by the ids of their requests. Throws a `WireError` if the frame is malformed. */
export function tracesIn(frame: Uint8Array): Map<number, TraceContext> {
  const traces = new Map<number, TraceContext>();
  let left = MAX_TRACES;
  forEachItem(frame, (id, start, end) => {
    if (end - start === TRACE_BYTES && left-- > 0) traces.set(id, decodeTrace(frame.subarray(start, end)));
  });
  return traces;
}
