import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';

import { expect, it } from 'vitest';

import { HostCheck } from '../shared/host-check.ts';
import { whyBrowserRefused } from './browsers.ts';

const CHROME = {
  'user-agent': 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140',
};
const FIREFOX = { 'user-agent': 'Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0' };
const POWERSHELL = { 'user-agent': 'Mozilla/5.0 (Windows NT 10.0; en-US) WindowsPowerShell/5.1' };
const host = 'other.example:7400';
const origin = `http://${host}`;
const CONTAINER = { localAddress: '172.18.0.2' };

function isRefused(
  headers: IncomingHttpHeaders,
  socket: object = { localAddress: '::ffff:127.0.0.1' },
  method = 'GET',
): boolean {
  const request = { method, url: '/v1/kv/a', headers, socket } as IncomingMessage;
  const allowedHosts = ['KV.example.com', '*.example.net', 'dotted.example.'];
  return whyBrowserRefused(request, new HostCheck({ allowedHosts, isAccessControlOn: () => true })) !== null;
}

it.each<[string, IncomingHttpHeaders, object?]>([
  ['Chrome', { host, ...CHROME }],
  ['Firefox, through a published port', { host, ...FIREFOX }, CONTAINER],
  ['a page that sets its own agent', { host, origin, 'user-agent': 'curl' }, CONTAINER],
  ['an origin alone', { host, origin }],
  ['a name that ends in a dot', { host: 'other.example.', ...CHROME }],
  ['a name that only resembles an allowed one', { host: 'otherexample.net', ...CHROME }],
])('the server refuses a web page that was loaded from a public host name: %s', (_, headers, socket) => {
  expect(isRefused(headers, socket)).toBe(true);
});

it.each<[string, IncomingHttpHeaders, object?]>([
  ['curl', { host, 'user-agent': 'curl/8' }],
  ["Node's fetch", { host, 'user-agent': 'node', 'sec-fetch-mode': 'cors' }],
  ['PowerShell', { host, ...POWERSHELL }],
  ['a WebSocket library that sends an origin', { host, origin }, CONTAINER],
  ['a browser over TLS', { host, ...CHROME }, { encrypted: true }],
  ['a browser behind a proxy with TLS', { host, ...CHROME, 'sec-fetch-site': 'none' }],
  ['its WebSocket', { host, ...CHROME, origin: `https://${host}` }],
])('with access control, the server accepts %s under any host name', (_, headers, socket) => {
  expect(isRefused(headers, socket)).toBe(false);
});

it.each([
  'localhost:7400',
  '10.0.0.1',
  '[::1]:7400',
  'n1:7400',
  'kv.default.svc',
  'kv.example.com:80',
  'a.example.net',
  'dotted.example',
])('the server accepts a browser that uses the host %s', (name) => {
  expect(isRefused({ host: name, ...CHROME })).toBe(false);
});

it('the server refuses a cross-origin form from a browser, but accepts the same request from another program', () => {
  const form = { host: 'localhost', origin, 'content-type': 'text/plain' };
  expect([isRefused({ ...form, ...CHROME }, CONTAINER, 'POST'), isRefused(form, CONTAINER, 'POST')]).toEqual([
    true,
    false,
  ]);
});
