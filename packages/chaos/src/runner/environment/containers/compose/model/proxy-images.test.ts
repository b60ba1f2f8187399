import { expect, it } from 'vitest';

import { hasProxyImage } from './proxy-images.ts';

it.each([
  [{ image: 'nginx' }, true],
  [{ image: 'localhost:5000/library/haproxy:3.0-alpine' }, true],
  [{ image: 'caddy@sha256:0a' }, true],
  [{ image: 'nginx', build: '.' }, false],
  [{ image: 'shop/php-nginx' }, false],
  [{ image: 'nginx:5000/api' }, false],
  [{}, false],
])('hasProxyImage decides whether a service runs a proxy: %o (%s)', (service, expected) => {
  expect(hasProxyImage(service)).toBe(expected);
});
