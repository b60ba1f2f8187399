import { createHash } from 'node:crypto';
import { copyFile, mkdtemp, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { sweepStep } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import {
  backupEnd,
  BackupError,
  backupFrame,
  backupStart,
  BackupWriter,
  openBackup,
  type BackupKey,
} from './index.ts';

const ABOUT = { cluster: 'c', createdAt: 0, revision: 7, keys: 2, release: '0.1.0' };
const PIECES = ['first', '', 'the third one'].map((text) => Buffer.from(text));
const KEY = 'a secret of some length';

let directory: string;
let file: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-backup-'));
  file = join(directory, 'backup');
});

afterEach(() => rm(directory, { recursive: true }));

async function write(key: BackupKey | null, path: string = file): Promise<void> {
  const writer = await BackupWriter.create(path, ABOUT, key);
  for (const piece of PIECES) await writer.add(piece);
  await writer.finish();
}

async function read(key: BackupKey | null): Promise<string> {
  const { header, chunks } = await openBackup(file, key);
  expect(header).toMatchObject(ABOUT);
  let text = '';
  for await (const chunk of chunks) text += `${Buffer.from(chunk).toString()}|`;
  return text;
}

describe.each([
  ['plain', null],
  ['encrypted', KEY],
])('a backup that is %s', (_, key) => {
  it('returns the data that was written', async () => {
    await write(key);
    expect(await read(key)).toBe('first||the third one|');
    expect((await readFile(file)).includes('third')).toBe(key === null);
  });

  it('is refused if any byte is changed, or if the file is truncated', async () => {
    await write(key);
    const whole = await readFile(file);
    // Key derivation is slow on purpose.
    const step = (key === null ? 1 : 67) * sweepStep();
    for (let at = 0; at < whole.length; at += step) {
      const damaged = Buffer.from(whole);
      damaged[at] = (damaged[at] as number) ^ 4;
      await writeFile(file, damaged);
      await expect(read(key)).rejects.toThrow(BackupError);
      await writeFile(file, whole.subarray(0, at));
      await expect(read(key)).rejects.toThrow(BackupError);
    }
    await writeFile(file, Buffer.concat([whole, Buffer.of(0)]));
    await expect(read(key)).rejects.toThrow(/after its end/);
  });

  it('can be resumed from the point where it was cut off', async () => {
    await write(key);
    const whole = await readFile(file);
    for (let length = whole.length - 60; length < whole.length - 36; length += key === null ? 1 : 8) {
      await copyFile(file, `${file}.part`);
      await truncate(`${file}.part`, length);
      const writer = await BackupWriter.resume(`${file}.part`, key);
      if (writer === null) throw new Error('there is something to go on with');
      expect(writer.count).toBeLessThanOrEqual(PIECES.length);
      for (const piece of PIECES.slice(writer.count)) await writer.add(piece);
      await writer.finish();
      expect(await readFile(`${file}.part`)).toEqual(whole);
    }
  });
});

it('a backup fails if another one has taken over its file', async () => {
  const first = await BackupWriter.create(file, ABOUT, null);
  await write(null);
  await expect(first.finish()).rejects.toThrow(/another backup/);
  expect(await read(null)).toBe('first||the third one|');
});

it('an encrypted backup requires the right key, and a new key must be long enough', async () => {
  await write(KEY);
  await expect(read(null)).rejects.toThrow(/encrypted/);
  await expect(read('another secret, as long')).rejects.toThrow(/key is wrong/);
  expect(await BackupWriter.resume(file, 'another secret, as long')).toBeNull();
  await expect(write('short')).rejects.toThrow(/at least 16/);
  await write(null);
  await expect(read(KEY)).rejects.toThrow(/not encrypted/);
  await writeFile(file, 'hello');
  await expect(read(null)).rejects.toThrow(/not a backup/);
  expect(await BackupWriter.resume(join(directory, 'none'), null)).toBeNull();
});

it.each([
  ['1f8b08', 'unpack it'],
  ['504b0304', 'unpack it'],
  [`${'00'.repeat(16)}edda0ced`, 'seaworthy-server restore FILE --verify'],
])('the error gives advice for a file that begins with %s', async (start, advice) => {
  await writeFile(file, Buffer.from(start, 'hex'));
  await expect(read(null)).rejects.toThrow(advice);
});

const BINARY_KEY = new Uint8Array(32).fill(0xff);

it('every byte of a binary backup key is significant, and a text key works as bytes or as a string', async () => {
  await write(BINARY_KEY);
  await expect(read(new Uint8Array(32).fill(0xfe))).rejects.toThrow(/key is wrong/);
  expect(await read(BINARY_KEY)).toContain('first');
  await write(Buffer.from(`${KEY}\n`));
  expect(await read(KEY)).toContain('first');
});

it('a key file opens its backup whatever its byte order mark and line ending are', async () => {
  await write(Buffer.from(`\uFEFF${KEY}\r\n`));
  expect(await read(KEY)).toContain('first');
});

it('a binary key that was decoded as text encrypts no backup that other keys would open', async () => {
  const decoded = Buffer.from(BINARY_KEY).toString('utf8');
  await expect(write(decoded)).rejects.toThrow(/pass the bytes/);
  await expect(write(`${KEY}\ud800`)).rejects.toThrow(/lone surrogate/);
  await write(Buffer.from(decoded));
  await expect(read(BINARY_KEY)).rejects.toThrow(/key is wrong/);
  expect(await read(Buffer.from(decoded))).toContain('first');
});

it('a backup that release 0.1.0 encrypted with a binary key can be opened, but not resumed', async () => {
  const released =
    'c2Vhd29ydGh5LWJhY2t1cCAxCnsiY2x1c3RlciI6ImMiLCJjcmVhdGVkQXQiOjAsInJldmlzaW9uIjo3LCJrZXlzIjoyLCJyZWxlYXNlIjoiMC4xLjAiLCJzYWx0IjoiSDJLazFubnhmL2I2Z0RVcWtOMHo2Zz09In0KFQAAAJUBmjE09Wmsf1GJXcrr2NO7Sg2PgDAAAID78CzFY5K364V97FzXKCC3jyI/srloAZGUcoeUXiyPAxHzLioL4uq/3On/qTkxowg=';
  await writeFile(file, Buffer.from(released, 'base64'));
  const { chunks, hasWeakKey } = await openBackup(file, BINARY_KEY);
  for await (const chunk of chunks) expect(chunk).toEqual(PIECES[0]);
  expect(hasWeakKey).toBe(true);
  expect(await BackupWriter.resume(file, BINARY_KEY)).toBeNull();
});

it('the trailing digest of a backup that an etcd client saved is verified', async () => {
  const digestOf = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();
  const state = Buffer.from('state');
  const filled = Buffer.concat([backupStart(ABOUT), backupFrame(state), backupEnd(digestOf(state))], 512);
  await writeFile(file, Buffer.concat([filled, digestOf(filled)]));
  expect(await read(null)).toBe('state|');
  await writeFile(file, Buffer.concat([filled, digestOf(state)]));
  await expect(read(null)).rejects.toThrow(/trailing checksum/);
});
