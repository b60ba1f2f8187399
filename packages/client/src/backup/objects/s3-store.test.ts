// The answers of S3 that a real store cannot be made to give on demand.
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';

import { expect, it, onTestFinished, vi } from 'vitest';

import { isInS3, openStore } from './locations.ts';
import type { ObjectStore } from './object-store.ts';

type Answer = (response: ServerResponse) => void;

const ok =
  (body = ''): Answer =>
  (response) =>
    response.end(body);
const failure =
  (status: number, code: string): Answer =>
  (response) =>
    response.writeHead(status).end(`<Error><Code>${code}</Code><Message>no</Message></Error>`);

/** A store whose server gives these answers in turn. */
async function scripted(...answers: Answer[]): Promise<{ store: ObjectStore; requests: string[] }> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    request.resume().on('end', () => (answers.shift() ?? failure(400, 'Unexpected'))(response));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_REGION']) vi.stubEnv(name, 'test');
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  const store = await openStore('s3://bucket/prod');
  onTestFinished(() => {
    store.close();
    server.close();
    vi.unstubAllEnvs();
  });
  return { store, requests };
}

it('repeats a request that was throttled', async () => {
  const { store } = await scripted(failure(503, 'SlowDown'), ok());
  expect(await store.create('a', Uint8Array.of(1))).toBe(true);
});

it('takes a conflict between two conditional writes for a passing failure, and a denial for a mistake', async () => {
  const { store } = await scripted(failure(409, 'ConditionalRequestConflict'), failure(403, 'AccessDenied'));
  await expect(store.create('a', Uint8Array.of(1))).rejects.toMatchObject({ retryable: true });
  await expect(store.read('a')).rejects.toMatchObject({
    retryable: false,
    message: 'cannot read s3://bucket/prod/a: no (status 403, AccessDenied)',
  });
});

it('goes on after an empty page of a listing', async () => {
  const page = (content: string): Answer => ok(`<ListBucketResult>${content}</ListBucketResult>`);
  const { store } = await scripted(
    page('<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>'),
    page('<IsTruncated>false</IsTruncated><Contents><Key>prod/a</Key></Contents>'),
  );
  const names: string[] = [];
  for await (const name of store.list('')) names.push(name);
  expect(names).toEqual(['a']);
});

it('repeats a download that broke off', async () => {
  const cut: Answer = (response) =>
    response.writeHead(200, { 'content-length': 5 }).write('wh', () => response.destroy());
  const { store } = await scripted(cut, ok('whole'));
  expect((await store.read('a'))?.toString()).toBe('whole');
});

it('aborts a multipart upload whose completion fails within an answer of 200', async () => {
  const begun = ok('<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>');
  const late = failure(200, 'InternalError');
  const { store, requests } = await scripted(begun, ok(), late, late, late, ok());
  await expect(store.write('a', [Buffer.alloc(8 * 1_048_576)])).rejects.toMatchObject({ retryable: true });
  expect(requests.at(-1)).toMatch(/^DELETE \/bucket\/prod\/a\?.*uploadId=u/);
});

it.each([
  'gs://bucket/a',
  'https://host/bucket',
  's3://',
  's3://bucket//a',
  's3:/bucket/a',
  '',
  's3://key:secret@bucket/a',
])('refuses %s instead of taking it for a directory', (location) => {
  expect(() => isInS3(location)).toThrow('expected a path or s3://bucket/name');
});
