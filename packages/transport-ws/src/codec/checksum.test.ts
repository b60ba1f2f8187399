import { describe, expect, it } from 'vitest';

import { checkedFrame, withChecksum } from './checksum.ts';
import { buildFrame, buildNumberFrame } from './frame.ts';

describe('the checksum of a frame', () => {
  const frame = buildFrame('chunk', Buffer.from('some bytes of a snapshot'));

  it('is appended in big-endian order, and leaves the frame unchanged', () => {
    const whole = Buffer.from(withChecksum(buildNumberFrame('end', 5)));
    expect(whole.toString('hex')).toBe('2200000000000000053a644a04');
    expect(Buffer.from(checkedFrame(withChecksum(frame))).equals(frame)).toBe(true);
  });

  it('detects every flipped bit and every truncation', () => {
    const whole = new Uint8Array(withChecksum(frame));
    for (let bit = 0; bit < 8 * whole.byteLength; bit++) {
      const altered = new Uint8Array(whole);
      altered[bit >> 3] = (altered[bit >> 3] as number) ^ (1 << (bit & 7));
      expect(() => checkedFrame(altered)).toThrow(expect.objectContaining({ code: 'bad_frame' }));
    }
    for (let bytes = 0; bytes < whole.byteLength; bytes++)
      expect(() => checkedFrame(whole.subarray(0, bytes))).toThrow(
        expect.objectContaining({ code: 'bad_frame' }),
      );
  });
});
