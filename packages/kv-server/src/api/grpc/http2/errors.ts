/** The error codes of RFC 9113, section 7. `calm` is ENHANCE_YOUR_CALM. */
export const HTTP2_CODES = {
  none: 0,
  protocol: 1,
  internal: 2,
  flowControl: 3,
  streamClosed: 5,
  frameSize: 6,
  refused: 7,
  cancel: 8,
  compression: 9,
  calm: 11,
} as const;

export type Http2Code = keyof typeof HTTP2_CODES;

/** A connection error: the client violated the protocol, so its connection ends. */
export class Http2Error extends Error {
  override readonly name = 'Http2Error';
  readonly code: Http2Code;

  constructor(code: Http2Code, message: string) {
    super(message);
    this.code = code;
  }
}
