import { NO_MEMORY, type MemoryReservation, type RequestMemory } from '../../admission/request-memory.ts';
import { addPiece } from '../shared/add-piece.ts';
import { ApiError } from '../shared/api-error.ts';

const LINE_FEED = 0x0a;
/** A line up to this length does not count against request memory. */
const UNCOUNTED_BYTES = 65_536;

/** Splits the input into lines, and reserves request memory for long lines. */
export class LineSplitter {
  readonly #maxBytes: number;
  readonly #memory: RequestMemory;
  readonly #onRevoked: () => void;
  #pieces: Uint8Array[] = [];
  #length = 0;
  #reservation: MemoryReservation | null = null;

  /** `onRevoked` is called if a line arrives too slowly while other requests wait for memory. */
  constructor(maxBytes: number, memory: RequestMemory, onRevoked: () => void) {
    this.#maxBytes = maxBytes;
    this.#memory = memory;
    this.#onRevoked = onRevoked;
  }

  /**
   * Returns the lines that end in `piece`. The caller must be done with the lines of the previous call, whose
   * memory may be released. Throws {@link ApiError} if a line is too long.
   */
  push(piece: Uint8Array): readonly Uint8Array[] {
    if (this.#length === 0) this.free();
    const lines: Uint8Array[] = [];
    let start = 0;
    for (let end = piece.indexOf(LINE_FEED); end >= 0; end = piece.indexOf(LINE_FEED, start)) {
      this.#add(piece.subarray(start, end));
      lines.push(this.#take());
      start = end + 1;
    }
    if (start < piece.length) this.#add(piece.subarray(start));
    return lines;
  }

  /** Returns what is left at the end of the input, because the last line may lack its line feed. */
  rest(): Uint8Array {
    return this.#take();
  }

  /** Releases the reservation. */
  free(): void {
    this.#reservation?.free();
    this.#reservation = null;
  }

  #add(piece: Uint8Array): void {
    this.#length += piece.length;
    if (this.#length > this.#maxBytes)
      throw new ApiError('frame_too_large', `a line may have at most ${this.#maxBytes} bytes`);
    addPiece(this.#pieces, piece);
    if (this.#length <= UNCOUNTED_BYTES) return;
    const hasCapacity = this.#reservation?.grow(piece.length) ?? this.#receive();
    if (!hasCapacity) throw new ApiError('busy', NO_MEMORY);
  }

  #receive(): boolean {
    this.#reservation = this.#memory.receive(this.#length, this.#onRevoked);
    return this.#reservation !== null;
  }

  #take(): Uint8Array {
    const [only] = this.#pieces;
    const line = only !== undefined && this.#pieces.length === 1 ? only : Buffer.concat(this.#pieces);
    this.#pieces = [];
    this.#length = 0;
    this.#reservation?.arrived();
    return line;
  }
}
