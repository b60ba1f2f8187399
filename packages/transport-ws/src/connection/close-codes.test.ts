import { describe, expect, it } from 'vitest';

import type { TransportErrorCode } from '../errors.ts';
import { closeCodeOf, closeReason, errorCodeOf } from './close-codes.ts';

describe('close codes', () => {
  it.each<TransportErrorCode>([
    'bad_frame',
    'wrong_cluster',
    'unknown_node',
    'unauthenticated',
    'wrong_version',
    'outdated',
  ])('carry %s to the other side', (code) => {
    expect(errorCodeOf(closeCodeOf(code))).toBe(code);
  });

  it('treat a violation of the WebSocket protocol as a bad frame, and any other code as a lost connection', () => {
    expect([1002, 1009, 1000, 1006, 4999].map(errorCodeOf)).toEqual([
      'bad_frame',
      'bad_frame',
      'unreachable',
      'unreachable',
      'unreachable',
    ]);
  });

  it('format a reason exactly as the other side will echo it', () => {
    const broken = 'half a \ud83d character';
    expect(closeReason(broken)).toBe(Buffer.from(broken).toString());
    expect(closeReason(closeReason(broken))).toBe(closeReason(broken));
  });

  it('truncate a reason to fit a control frame, without splitting a character', () => {
    expect(closeReason('short')).toBe('short');
    for (const filler of ['', 'x', 'xx', 'xxx']) {
      const reason = closeReason(filler + '€'.repeat(100));
      expect(Buffer.byteLength(reason)).toBeLessThanOrEqual(123);
      expect(Buffer.byteLength(reason)).toBeGreaterThan(119);
      expect(reason).toMatch(/^x*€+$/);
    }
  });
});
