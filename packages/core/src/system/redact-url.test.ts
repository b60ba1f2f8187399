import { expect, it } from 'vitest';

import { redactUrl } from './redact-url.ts';

it.each([
  ['http://user:hidden@host:4318/otlp', 'http://…@host:4318/otlp'],
  ['https://hidden@host', 'https://…@host'],
  ['http://host/otlp?token=hidden', 'http://host/otlp?…'],
  ['http://user:hidden@host#hidden', 'http://…@host#…'],
  ['http://user:hid/d@en@host', 'http://…@host'],
  ['http://user:hid?den@host', 'http://…'],
  ['http://host?token=hid@den', 'http://…'],
  ['user:hidden@host:4318', '…@host:4318'],
  ['host:4318?token=hidden', 'host:4318?…'],
  ['http://host:4318/otlp', 'http://host:4318/otlp'],
  ['/run/credentials/seaworthy@1.service/secret', '/run/credentials/seaworthy@1.service/secret'],
])('%s is shown as %s', (text, shown) => {
  expect(redactUrl(text)).toBe(shown);
});
