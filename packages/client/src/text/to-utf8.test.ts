import { expect, it } from 'vitest';

import { pemIn, toUtf8 } from './to-utf8.ts';

/** Long enough for several chunks, whose boundaries fall within characters. */
const TEXT = 'é €😀\r\n'.repeat(20_000);
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

it.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['marked UTF-8', Buffer.from(`\uFEFF${TEXT}`)],
  ['marked UTF-16LE', utf16(`\uFEFF${TEXT}`)],
  ['marked UTF-16BE', utf16(`\uFEFF${TEXT}`).swap16()],
])('toUtf8 reads %s', (_, bytes) => {
  expect(toUtf8(bytes, 'f').equals(Buffer.from(TEXT))).toBe(true);
});

it('toUtf8 uses the named encoding only for a file without a byte order mark', () => {
  expect(toUtf8(Buffer.of(0x80, 0xe9), 'f', 'windows-1252').toString()).toBe('€é');
  expect(toUtf8(utf16('€é'), 'f', 'utf-16le').toString()).toBe('€é');
  expect(toUtf8(Buffer.from('\uFEFF€é'), 'f', 'windows-1252').toString()).toBe('€é');
});

it.each([
  ['Windows-1252', Buffer.concat([Buffer.from(TEXT), Buffer.of(0xe9, 10, 10)]), 'UTF-8 in line 20001'],
  ['a character that is cut off', Buffer.from('a\n€').subarray(0, -1), 'UTF-8 in line 2'],
  ['a lone surrogate', utf16('\uFEFFa\n\ud800b'), 'UTF-16LE in line 2'],
  ['UTF-16 without a mark', utf16('password'), 'UTF-16 without a byte order mark'],
  ['UTF-32', Buffer.from('fffe000061000000', 'hex'), 'UTF-32'],
])('toUtf8 refuses %s, and names the file and the cause', (_, bytes, cause) => {
  expect(() => toUtf8(bytes, 'keys.json')).toThrow(new RegExp(`^keys.json .*${cause}`));
});

it('pemIn reads marked UTF-16, and tolerates a comment in a code page', () => {
  const pem = '-----BEGIN CERTIFICATE-----\n';
  expect(pemIn(utf16(`\uFEFF${pem}`), 'f')).toBe(pem);
  expect(pemIn(Buffer.from(`friendlyName: café\n${pem}`, 'latin1'), 'f')).toContain(pem);
});
