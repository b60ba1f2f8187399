import { expect, it } from 'vitest';

import { endpointsOf } from './endpoints.ts';

const MEMBERS = ['http://a:1', null, 'http://b:1;ls', 'https://[::1]:2'].map((clientUrl) => ({ clientUrl }));

it.each([
  ['http://localhost:7400/#/members', 'localhost:7400'],
  ['http://kv.example/', 'kv.example:80'],
  ['https://kv.example/', 'https://kv.example:443'],
  ['https://proxy.example/kv/', 'https://[::1]:2'],
])('a command that is shown on the page %s uses the endpoints %s', (page, expected) => {
  expect(endpointsOf(new URL(page), MEMBERS)).toBe(expected);
});

it('a command that is shown behind a proxy names every member with a plain address', () => {
  expect(endpointsOf(new URL('https://proxy.example/kv/'), MEMBERS.slice(0, 3))).toBe('http://a:1');
});
