import { owned } from '@seaworthy/core/internal';

import { Http2Error } from './errors.ts';
import { contentOf } from './frame-rules.ts';
import { FLAG, FRAME, type Frame } from './frames.ts';
import { HeaderDecoder, type Header } from './hpack.ts';

export const MAX_HEADER_BYTES = 32_768;
const MAX_HEADER_FRAMES = 8;

/** The headers or trailers of a request. */
export interface HeaderBlock {
  readonly stream: number;
  /** Whether these headers end the request. */
  readonly isLast: boolean;
  /** Null if the headers exceed {@link MAX_HEADER_BYTES}. */
  readonly headers: readonly Header[] | null;
}

/**
 * Joins HEADERS and CONTINUATION frames and decodes them (RFC 9113, section 4.3). Throws {@link Http2Error}.
 */
export class HeaderBlocks {
  readonly #decoder = new HeaderDecoder(MAX_HEADER_BYTES);
  /** The block that awaits CONTINUATION frames. */
  #open: { readonly stream: number; readonly flags: number; readonly pieces: Buffer[] } | null = null;

  /** Call this for every frame. It checks that no other frame comes between the frames of a header block. */
  checkOrder({ type, stream }: Frame): void {
    if (this.#open === null) {
      if (type === FRAME.continuation) throw new Http2Error('protocol', 'a continuation of nothing');
    } else if (type !== FRAME.continuation || stream !== this.#open.stream)
      throw new Http2Error('protocol', 'headers are interrupted by another frame');
  }

  /**
   * Returns the block that this frame completes, or null. No block may be skipped, because each can update
   * the dynamic table.
   */
  add(frame: Frame): HeaderBlock | null {
    const { stream, flags } = frame;
    const isWhole = (flags & FLAG.endHeaders) !== 0;
    const content = this.#open === null ? contentOf(frame) : frame.payload;
    if (isWhole && this.#open === null) return this.#decode(stream, flags, content);
    const open = (this.#open ??= { stream, flags, pieces: [] });
    open.pieces.push(owned(content));
    const bytes = open.pieces.reduce((sum, { length }) => sum + length, 0);
    if (open.pieces.length > MAX_HEADER_FRAMES || bytes > 2 * MAX_HEADER_BYTES)
      throw new Http2Error('calm', `headers of more than ${MAX_HEADER_BYTES} bytes`);
    if (!isWhole) return null;
    this.#open = null;
    return this.#decode(stream, open.flags, Buffer.concat(open.pieces));
  }

  #decode(stream: number, flags: number, block: Buffer): HeaderBlock {
    return { stream, isLast: (flags & FLAG.endStream) !== 0, headers: this.#decoder.decode(block) };
  }
}
