import { expect, it, onTestFinished, vi } from 'vitest';

import { resolveOptions } from './options.ts';

it('warns where TLS is given and an endpoint does without', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  resolveOptions({ endpoints: 'http://a:1' });
  resolveOptions({ endpoints: 'b:1,https://c:1', tls: {} });
  resolveOptions({ endpoints: 'd:1,http://e:1', tls: {} });
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining('for http://e:1;')]);
});
