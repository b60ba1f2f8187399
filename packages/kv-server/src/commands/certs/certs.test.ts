import { X509Certificate } from 'node:crypto';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { EXIT } from '../exit-codes.ts';
import { certs } from './certs.ts';

let directory: string;
let printed = '';

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'seaworthy-certs-'));
  printed = '';
  const print = (text: string | Uint8Array): boolean => {
    printed += String(text);
    return true;
  };
  vi.spyOn(process.stdout, 'write').mockImplementation(print);
  vi.spyOn(process.stderr, 'write').mockImplementation(print);
});

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

const read = (...path: string[]): X509Certificate =>
  new X509Certificate(readFileSync(join(directory, ...path)));

it('certs creates certificates for nodes and clients, all signed by one authority', () => {
  expect(
    certs([directory, 'n1=10.0.0.1,*.db.example,fd00::7,64:ff9b::10.0.0.2', 'n2', '--client', 'alice']),
  ).toBe(EXIT.ok);
  const [authority, n1, alice] = [read('ca.crt'), read('n1', 'tls.crt'), read('alice', 'tls.crt')];
  for (const each of [authority, n1, read('n2', 'tls.crt'), alice])
    expect([each.verify(authority.publicKey), each.checkIssued(authority)]).toEqual([true, true]);
  for (const host of ['n1', 'x.db.example', 'localhost']) expect(n1.checkHost(host)).toBeDefined();
  for (const address of ['10.0.0.1', 'fd00::7', '64:ff9b::a00:2', '127.0.0.1'])
    expect(n1.checkIP(address)).toBeDefined();
  expect([n1.checkHost('n2'), n1.ca, authority.ca]).toEqual([undefined, false, true]);
  expect(n1.keyUsage).toHaveLength(2);
  expect([alice.subject, alice.keyUsage]).toEqual(['CN=alice', ['1.3.6.1.5.5.7.3.2']]);
  expect(statSync(join(directory, 'n1', 'tls.key')).mode & 0o777).toBe(0o600);
  const days = (Date.parse(alice.validTo) - Date.now()) / 86_400_000;
  expect(Math.round(days)).toBe(398);
});

it('certs renews certificates with the existing authority', () => {
  certs([directory, 'n1']);
  const [authority, before] = [read('ca.crt'), read('n1', 'tls.crt')];
  expect(certs([directory, 'n1', '--days', '9999'])).toBe(EXIT.configuration);
  expect(certs([directory, 'n1', '--days', '3650'])).toBe(EXIT.ok);
  const after = read('n1', 'tls.crt');
  expect(read('ca.crt').fingerprint256).toBe(authority.fingerprint256);
  expect(after.fingerprint256).not.toBe(before.fingerprint256);
  expect(Date.parse(after.validTo)).toBeLessThanOrEqual(Date.parse(authority.validTo));
});

it.each(['tls.crt', 'tls.key', 'ca.crt'])(
  'certs writes nothing if a folder has a %s from elsewhere',
  (name) => {
    const [other, own] = [join(directory, 'other'), join(directory, 'own')];
    certs([other, 'n2']);
    certs([own]);
    cpSync(join(other, 'n2', name), join(own, 'n2', name));
    expect(certs([own, 'n1', 'n2'])).toBe(EXIT.configuration);
    expect(printed).toContain(`${join(own, 'n2', name)} exists`);
    expect(readdirSync(own).sort()).toEqual(['ca.crt', 'ca.key', 'n2']);
    expect(readFileSync(join(own, 'n2', name))).toEqual(readFileSync(join(other, 'n2', name)));
  },
);

it('certs leaves other files in a folder alone', () => {
  certs([directory, 'n1']);
  writeFileSync(join(directory, 'n1', 'tls.key.new'), 'mine');
  expect(certs([directory, 'n1'])).toBe(EXIT.ok);
  expect(readFileSync(join(directory, 'n1', 'tls.key.new'), 'utf8')).toBe('mine');
});

it('certs refuses to replace an authority whose key is missing', () => {
  certs([directory]);
  rmSync(join(directory, 'ca.key'));
  expect(certs([directory, 'n1'])).toBe(EXIT.configuration);
  expect(printed).toMatch(/ca\.key is missing/);
});

it.each([
  [[], /missing required argument 'DIR'/],
  [['DIR\uFFFD'], /not UTF-8/],
  [['DIR', '--client', '--days', '5'], /expected a value after --client/],
  [['DIR', '--dys', '5'], /Did you mean --days/],
  [['DIR', '../x'], /expected a name/],
  [['DIR', 'n1=a b'], /expected a host name/],
  [['DIR', 'n1=1:2'], /expected a host name/],
  [['DIR', 'n1', '--client', 'n1'], /n1 was given twice/],
  [['DIR', '--frobnicate'], /--frobnicate/],
])('certs explains what is wrong with the arguments %j', (words, reason) => {
  expect(certs(words.map((word) => word.replace('DIR', directory)))).toBe(EXIT.configuration);
  expect(printed).toMatch(reason);
});
