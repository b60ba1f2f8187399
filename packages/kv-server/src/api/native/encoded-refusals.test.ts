import { decodeReply } from '@seaworthy/client/wire';
import { expect, it } from 'vitest';

import { refusal } from '../../service/refusals.ts';
import { EncodedRefusals } from './encoded-refusals.ts';

it.each(['store_corrupt', 'refused'] as const)('the refusal %s is sent under its own code', (code) => {
  const bytes = new EncodedRefusals().encode(refusal(code, 'no'));
  expect(decodeReply(bytes)).toMatchObject({ ok: false, refusal: { code } });
  expect(Buffer.from(bytes).toString()).toContain(`"code":"${code}"`);
});
