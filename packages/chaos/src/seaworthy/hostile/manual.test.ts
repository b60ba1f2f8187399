import { ManualPage } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { KINDS } from './kinds/index.ts';

it('the manual says what every kind of misbehaving client does', () => {
  const rows = ManualPage.read('internals/hostile-clients.md').rows();
  for (const [name, { does }] of Object.entries(KINDS)) expect(rows).toContainEqual([`\`${name}\``, does]);
});
