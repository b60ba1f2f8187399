import { ByteReader } from './byte-reader.ts';
import { decodeOutcomesWith, ItemInPlace, readItem, type KeyItem, type Outcome } from './outcome.ts';

/** Results whose items are decoded only on demand, because a decoded item of a short key takes twenty times its bytes. */
export interface LazyOutcomes {
  /** Each item is given as a number for {@link itemAt}. */
  readonly outcomes: readonly Outcome<number>[];
  readonly itemAt: (offset: number) => KeyItem;
}

export function decodeOutcomesLazily(bytes: Uint8Array | undefined): LazyOutcomes {
  const skipItem = (reader: ByteReader): number => {
    const offset = reader.skip(0);
    void new ItemInPlace(reader);
    return offset;
  };
  const itemAt = (offset: number): KeyItem => {
    const reader = new ByteReader(bytes as Uint8Array);
    reader.skip(offset);
    return readItem(reader);
  };
  return { outcomes: bytes === undefined ? [] : decodeOutcomesWith(bytes, skipItem), itemAt };
}
