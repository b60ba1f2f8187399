import { Http2Error } from './errors.ts';
import { FLAG, FRAME, MAX_FRAME_BYTES, SETTING, type Frame } from './frames.ts';

export const MAX_WINDOW = 0x7fff_ffff;
const PRIORITY_BYTES = 5;
const SETTING_BYTES = 6;

/**
 * Throws {@link Http2Error} if a frame has a length or a stream id that its type does not allow (RFC 9113, section 6).
 */
export function checkFrame(frame: Frame): void {
  const { type, stream, payload } = frame;
  // Frames of unknown types are ignored, whatever they hold (section 5.5).
  if (type > FRAME.continuation) return;
  const isOfConnection = type === FRAME.settings || type === FRAME.ping || type === FRAME.goAway;
  if (type !== FRAME.windowUpdate && isOfConnection !== (stream === 0))
    throw new Http2Error('protocol', `a frame of type ${type} on stream ${stream}`);
  if (!hasRightLength(frame))
    throw new Http2Error('frameSize', `a frame of type ${type} with ${payload.length} bytes`);
}

function hasRightLength({ type, flags, payload: { length } }: Frame): boolean {
  switch (type) {
    case FRAME.data:
    case FRAME.headers:
      return length >= contentStart(type, flags);
    case FRAME.priority:
      return length === PRIORITY_BYTES;
    case FRAME.reset:
    case FRAME.windowUpdate:
      return length === 4;
    case FRAME.settings:
      return (flags & FLAG.ack) === 0 ? length % SETTING_BYTES === 0 : length === 0;
    case FRAME.ping:
      return length === 8;
    case FRAME.goAway:
      return length >= 8;
    default:
      return true;
  }
}

function contentStart(type: number, flags: number): number {
  const hasPriority = type === FRAME.headers && (flags & FLAG.priority) !== 0;
  return ((flags & FLAG.padded) === 0 ? 0 : 1) + (hasPriority ? PRIORITY_BYTES : 0);
}

/** The content of a DATA or HEADERS frame, without padding and priority. Throws {@link Http2Error}. */
export function contentOf({ type, flags, payload }: Frame): Buffer {
  const start = contentStart(type, flags);
  if (start === 0) return payload;
  const end = payload.length - ((flags & FLAG.padded) === 0 ? 0 : (payload[0] as number));
  if (end < start) throw new Http2Error('protocol', 'more padding than the frame has bytes');
  return payload.subarray(start, end);
}

/**
 * The values of a SETTINGS frame that matter to this server. The other settings are irrelevant, because the server
 * never pushes and never exceeds the smallest allowed maximum frame size.
 */
export interface ClientSettings {
  /** Null if the frame does not set the initial window. */
  readonly initialWindow: number | null;
  readonly setsHeaderTable: boolean;
}

/**
 * Parses a SETTINGS payload. Throws {@link Http2Error} if a value is out of range (section 6.5.2). If a setting appears
 * several times, its last value counts.
 */
export function readSettings(payload: Buffer): ClientSettings {
  let initialWindow: number | null = null;
  let setsHeaderTable = false;
  for (let at = 0; at < payload.length; at += SETTING_BYTES) {
    const [setting, value] = [payload.readUInt16BE(at), payload.readUInt32BE(at + 2)];
    if (setting === SETTING.enablePush && value > 1) throw new Http2Error('protocol', 'a wrong ENABLE_PUSH');
    if (setting === SETTING.maxFrame && (value < MAX_FRAME_BYTES || value > 0xff_ffff))
      throw new Http2Error('protocol', `frames of ${value} bytes`);
    if (setting === SETTING.headerTable) setsHeaderTable = true;
    if (setting !== SETTING.initialWindow) continue;
    if (value > MAX_WINDOW) throw new Http2Error('flowControl', `a window of ${value} bytes`);
    initialWindow = value;
  }
  return { initialWindow, setsHeaderTable };
}
