import { expect, it } from 'vitest';

import { refusal } from '../../service/refusals.ts';
import { EncodedRefusals } from './encoded-refusals.ts';

it('a refusal caused by the CORRUPT alarm has a code that clients of release 0.1.0 know', () => {
  const encode = (code: 'store_corrupt' | 'permission_denied'): Uint8Array =>
    new EncodedRefusals().encode(refusal(code, 'the alarm CORRUPT'));
  expect(encode('store_corrupt')).toEqual(encode('permission_denied'));
});
