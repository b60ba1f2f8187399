import { expect, it } from 'vitest';

import { FRAME_REPLIES } from './frame.ts';
import { FRAME_PART, FrameJoiner, splitFrame } from './parts.ts';

it('frames of any length are reassembled from their parts, even with empty parts in between', () => {
  const joiner = new FrameJoiner();
  for (const length of [1, 8192, 8193, 16_384, 20_000]) {
    const frame = Uint8Array.from({ length }, (_, at) => (at === 0 ? FRAME_REPLIES : at % 251));
    const messages = splitFrame(frame).flatMap((part) => [Uint8Array.of(FRAME_PART), part]);
    expect(messages).toHaveLength(2 * Math.ceil(length / 8192));
    expect(messages.map((message) => joiner.add(message)).filter((joined) => joined !== null)).toEqual([
      frame,
    ]);
  }
});
