const MIN_SLOTS = 4;
/** The ring grows only if roughly one in this many slots, or more, would be in use. */
const SPARSEST = 4;
/**
 * The lists are rebuilt when they have more than this many places for each answer, beyond the spare places. Only the
 * answers count towards the memory limit, so a session must not keep the space that it once needed.
 */
const MAX_PLACES_EACH = 16;
const SPARE_PLACES = 128;

/**
 * A session's answers by sequence number, in the order in which they were given. The sequence numbers are mostly
 * consecutive, so the answers are kept in a ring buffer. A `Map` would account for a third of the cost of a put.
 */
export class Answers<Remembered> {
  readonly #bytesIn: (answer: Remembered) => number;
  #floor: number;
  /** The ring, for the sequence numbers from the floor on. Its length is a power of two. */
  #slots: (Remembered | undefined)[] = emptySlots(MIN_SLOTS);
  /** Answers whose sequence numbers lie beyond the ring. */
  #far: Map<number, Remembered> | null = null;
  /** The sequence numbers in the order in which they were answered. Those below the floor are ignored. */
  #order: number[] = [];
  #firstInOrder = 0;
  #size = 0;
  #bytes = 0;

  constructor(floor: number, bytesIn: (answer: Remembered) => number) {
    this.#bytesIn = bytesIn;
    this.#floor = floor;
  }

  /** The lowest sequence number that can have an answer. */
  get floor(): number {
    return this.#floor;
  }

  get size(): number {
    return this.#size;
  }

  /** The total size of the values in the answers. */
  get bytes(): number {
    return this.#bytes;
  }

  get(sequence: number): Remembered | undefined {
    if (this.#hasSlot(sequence)) {
      const found = this.#slots[this.#slotOf(sequence)];
      if (found !== undefined) return found;
    }
    return this.#far?.get(sequence);
  }

  /** Adds the answer for a sequence number that has none yet. */
  add(sequence: number, answer: Remembered): void {
    if (sequence < this.#floor || this.get(sequence) !== undefined)
      throw new RangeError(`sequence number ${sequence} was answered before`);
    if (!this.#hasSlot(sequence)) this.#growFor(sequence);
    if (this.#hasSlot(sequence)) this.#slots[this.#slotOf(sequence)] = answer;
    else (this.#far ??= new Map<number, Remembered>()).set(sequence, answer);
    this.#order.push(sequence);
    this.#size++;
    this.#bytes += this.#bytesIn(answer);
  }

  /** Forgets the answers below `floor`. The floor never decreases. */
  raiseFloor(floor: number): void {
    const end = Math.min(floor, this.#floor + this.#slots.length);
    for (let sequence = this.#floor; sequence < end; sequence++) {
      const slot = this.#slotOf(sequence);
      this.#forget(this.#slots[slot]);
      this.#slots[slot] = undefined;
    }
    this.#floor = floor;
    if (this.#far !== null) this.#forgetFar(this.#far);
    while ((this.#order[this.#firstInOrder] ?? floor) < floor) this.#firstInOrder++;
    if (this.#firstInOrder > this.#order.length / 2) {
      this.#order.splice(0, this.#firstInOrder);
      this.#firstInOrder = 0;
    }
    if (this.#slots.length + this.#order.length > SPARE_PLACES + MAX_PLACES_EACH * this.#size) this.#shrink();
  }

  /** All answers with their sequence numbers, in the order in which they were given. */
  *entries(): Generator<[sequence: number, answer: Remembered], void, undefined> {
    for (let at = this.#firstInOrder; at < this.#order.length; at++) {
      const sequence = this.#order[at] as number;
      if (sequence >= this.#floor) yield [sequence, this.get(sequence) as Remembered];
    }
  }

  copy(): Answers<Remembered> {
    const copy = new Answers(this.#floor, this.#bytesIn);
    for (const [sequence, answer] of this.entries()) copy.add(sequence, answer);
    return copy;
  }

  #shrink(): void {
    const copy = this.copy();
    this.#slots = copy.#slots;
    this.#far = copy.#far;
    this.#order = copy.#order;
    this.#firstInOrder = 0;
  }

  #hasSlot(sequence: number): boolean {
    return sequence - this.#floor < this.#slots.length;
  }

  #slotOf(sequence: number): number {
    return sequence & (this.#slots.length - 1);
  }

  #growFor(sequence: number): void {
    const needed = sequence - this.#floor + 1;
    if (needed > SPARSEST * (this.#size + 1)) return;
    const before = this.#slots;
    this.#slots = emptySlots(2 ** Math.ceil(Math.log2(needed)));
    for (let slot = 0; slot < before.length; slot++) {
      const moved = this.#floor + slot;
      this.#slots[this.#slotOf(moved)] = before[moved & (before.length - 1)];
    }
  }

  #forgetFar(far: Map<number, Remembered>): void {
    for (const [sequence, answer] of far) {
      if (sequence >= this.#floor) continue;
      this.#forget(answer);
      far.delete(sequence);
    }
    if (far.size === 0) this.#far = null;
  }

  #forget(answer: Remembered | undefined): void {
    if (answer === undefined) return;
    this.#size--;
    this.#bytes -= this.#bytesIn(answer);
  }
}

function emptySlots<Remembered>(count: number): (Remembered | undefined)[] {
  return new Array<Remembered | undefined>(count).fill(undefined);
}
