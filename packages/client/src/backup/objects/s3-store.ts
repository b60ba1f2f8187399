/*
 * Objects in S3, or in a service that speaks its protocol. The SDK finds the credentials, the region and the endpoint
 * in the usual places, signs the requests, and repeats those that have failed for a passing reason.
 */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';

import { messageOf } from '../../errors.ts';
import { systemClock } from '../../system/clock.ts';
import { ObjectStoreError, type ObjectStore, type StoredObject } from './object-store.ts';
import {
  AbortMultipartUploadCommand,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
  UploadPartCommand,
} from './s3-sdk.ts';

/** S3 wants parts of at least 5 MiB, and some other services want them equal. 10,000 such parts hold 78 GiB. */
const PART_BYTES = 8 * 1_048_576;
const CONNECT_MS = 5_000;
/** How long the service may take to begin its answer, and how long a download may stall. */
const SILENT_MS = 20_000;
/** An upload also gets the time that it needs at this rate. Its socket looks silent while the system's buffers drain. */
const MIN_BYTES_PER_MS = 25;
/** Ends a call that the SDK would wait for without end, such as a listing that stalls halfway. */
const CALL_MS = 1_800_000;
const DOWNLOAD_ATTEMPTS = 3;
const FORBIDDEN = 403;
const NOT_FOUND = 404;
const PRECONDITION_FAILED = 412;
/** A timeout, a conflict with a concurrent write, and throttling. */
const PASSING: ReadonlySet<number> = new Set([408, 409, 429]);
const NOT_IMPLEMENTED = 501;

interface Options {
  readonly abortSignal: AbortSignal;
  readonly requestTimeout: number;
}

export async function openS3Store(bucket: string, prefix: string): Promise<ObjectStore> {
  const hasEndpoint = ['AWS_ENDPOINT_URL', 'AWS_ENDPOINT_URL_S3'].some((name) => process.env[name]);
  const settings = {
    // Other services seldom have a host name for each bucket, or know the SDK's newer checksums. `ContentMD5` does their job.
    forcePathStyle: hasEndpoint,
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    followRegionRedirects: true,
    requestHandler: { connectionTimeout: CONNECT_MS, throwOnRequestTimeout: true },
  } as const;
  // Like the AWS command line, ask in us-east-1 if no region is set. S3 answers with the bucket's region.
  const region = await new S3Client(settings).config
    .region()
    .catch(() => process.env['AWS_DEFAULT_REGION'] || 'us-east-1');
  return new S3Store(new S3Client({ ...settings, region }), bucket, prefix);
}

class S3Store implements ObjectStore {
  readonly #client: S3Client;
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #closed = new AbortController();

  /** `prefix` is empty or ends with a slash. */
  constructor(client: S3Client, bucket: string, prefix: string) {
    this.#client = client;
    this.#bucket = bucket;
    this.#prefix = prefix;
  }

  locate(name: string): string {
    return `s3://${this.#bucket}/${this.#prefix}${name}`;
  }

  async *list(folder: string, after?: string): AsyncIterable<string> {
    const Prefix = this.#prefix + folder;
    const query = { Bucket: this.#bucket, Prefix, Delimiter: '/', StartAfter: after && Prefix + after };
    let ContinuationToken: string | undefined;
    do {
      const command = new ListObjectsV2Command({ ...query, ContinuationToken });
      const page = await this.#request('list', folder, (options) => this.#client.send(command, options));
      const keys = [
        ...(page.Contents ?? []).map(({ Key }) => Key),
        ...(page.CommonPrefixes ?? []).map((common) => common.Prefix),
      ];
      yield* keys.flatMap((key) => key?.slice(Prefix.length) || []).sort();
      // A page may have fewer keys than the limit, or none, although more follow.
      ContinuationToken = page.IsTruncated === true ? page.NextContinuationToken : undefined;
    } while (ContinuationToken !== undefined);
  }

  async has(name: string): Promise<boolean> {
    return (await this.#head(name)) !== null;
  }

  read(name: string): Promise<Buffer | null> {
    return this.#get(name, {}).catch(nullAt(NOT_FOUND));
  }

  async open(name: string): Promise<StoredObject | null> {
    const head = await this.#head(name);
    if (head === null) return null;
    const { ContentLength: size = 0, ETag: IfMatch } = head;
    // Reading in ranges lets a request fail alone, and keeps no connection waiting while the reader works.
    let [start, window]: [number, Buffer] = [0, Buffer.alloc(0)];
    const read = async (at: number, length: number): Promise<Buffer> => {
      const end = Math.min(size, at + length);
      if (at >= end) return Buffer.alloc(0);
      if (at < start || end > start + window.length) {
        const last = Math.min(size, Math.max(end, at + PART_BYTES)) - 1;
        [start, window] = [at, await this.#get(name, { Range: `bytes=${at}-${last}`, IfMatch })];
      }
      return window.subarray(at - start, end - start);
    };
    return { size, read, close: () => Promise.resolve() };
  }

  async create(name: string, bytes: Uint8Array): Promise<boolean> {
    // If the SDK repeats a request whose answer was lost, the name is taken by this very call. The result is then false.
    return (await this.#put(name, bytes, '*').catch(nullAt(PRECONDITION_FAILED))) !== null;
  }

  async write(name: string, chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    const object = this.#object(name);
    const send = this.#client.send.bind(this.#client);
    const write = <Result>(run: (options: Options) => Promise<Result>, bytes = 0): Promise<Result> =>
      this.#request('write', name, run, bytes);
    let UploadId: string | undefined;
    const Parts: { PartNumber: number; ETag: string | undefined }[] = [];
    try {
      for await (const Body of partsOf(chunks)) {
        if (Parts.length === 0 && Body.length < PART_BYTES) return void (await this.#put(name, Body));
        if (Body.length === 0) break;
        UploadId ??= (await write((options) => send(new CreateMultipartUploadCommand(object), options)))
          .UploadId;
        const PartNumber = Parts.length + 1;
        const part = new UploadPartCommand({ ...object, UploadId, PartNumber, Body, ContentMD5: md5(Body) });
        Parts.push({ PartNumber, ETag: (await write((options) => send(part, options), Body.length)).ETag });
      }
      const complete = new CompleteMultipartUploadCommand({
        ...object,
        UploadId,
        MultipartUpload: { Parts },
      });
      await write((options) => send(complete, options));
    } catch (error) {
      // S3 keeps the parts, and charges for them, until the upload is aborted.
      if (UploadId !== undefined) {
        const abort = new AbortMultipartUploadCommand({ ...object, UploadId });
        await write((options) => send(abort, options)).catch(() => undefined);
      }
      throw error;
    }
  }

  async delete(name: string): Promise<void> {
    const command = new DeleteObjectCommand(this.#object(name));
    await this.#request('delete', name, (options) => this.#client.send(command, options));
  }

  close(): void {
    this.#closed.abort();
    this.#client.destroy();
  }

  #object(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name };
  }

  #head(name: string): Promise<{ ContentLength?: number | undefined; ETag?: string | undefined } | null> {
    const command = new HeadObjectCommand(this.#object(name));
    return this.#request('read', name, (options) => this.#client.send(command, options)).catch(
      nullAt(NOT_FOUND),
    );
  }

  #get(name: string, part: { Range?: string; IfMatch?: string | undefined }): Promise<Buffer> {
    const command = new GetObjectCommand({ ...this.#object(name), ...part });
    return this.#request('read', name, async (options) => {
      // The SDK's retries and timeouts end when the answer begins, so they do not cover its body.
      for (let attempt = 1; ; attempt++) {
        const body = (await this.#client.send(command, options)).Body as IncomingMessage;
        body.setTimeout(SILENT_MS, () => body.destroy(new Error('the download has stalled')));
        try {
          return Buffer.concat((await body.toArray()) as Buffer[]);
        } catch (error) {
          if (attempt === DOWNLOAD_ATTEMPTS) throw error;
        }
      }
    });
  }

  #put(name: string, Body: Uint8Array, IfNoneMatch?: string): Promise<object> {
    const command = new PutObjectCommand({ ...this.#object(name), Body, ContentMD5: md5(Body), IfNoneMatch });
    return this.#request('write', name, (options) => this.#client.send(command, options), Body.length);
  }

  async #request<Result>(
    verb: string,
    name: string,
    run: (options: Options) => Promise<Result>,
    bytes = 0,
  ): Promise<Result> {
    const late = new AbortController();
    const cancel = systemClock.schedule(CALL_MS, () => late.abort());
    try {
      const abortSignal = AbortSignal.any([this.#closed.signal, late.signal]);
      return await run({ abortSignal, requestTimeout: SILENT_MS + Math.ceil(bytes / MIN_BYTES_PER_MS) });
    } catch (cause) {
      const { isMistake, why } = explain(cause);
      const message = `cannot ${verb} ${this.locate(name)}: ${why}`;
      throw new ObjectStoreError(isMistake ? 'invalid_argument' : 'unavailable', message, { cause });
    } finally {
      cancel();
    }
  }
}

/** Says what an error of the SDK means, and whether repeating the request would be useless. */
function explain(error: unknown): { readonly isMistake: boolean; readonly why: string } {
  const status = statusOf(error);
  const { name = '', code = '' } = error as NodeJS.ErrnoException;
  if (name === 'CredentialsProviderError')
    return {
      isMistake: true,
      why: 'no AWS credentials were found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    };
  if (name === 'TimeoutError' && code === 'ETIMEDOUT')
    return { isMistake: false, why: 'it did not answer in time' };
  if (code === 'ERR_INVALID_URL')
    return { isMistake: true, why: 'expected AWS_ENDPOINT_URL to begin with https:// or http://' };
  // The answer to a HEAD request has no body that could say more.
  if (status === FORBIDDEN && name === 'Unknown')
    return {
      isMistake: true,
      why: 'access is denied; check the AWS credentials and their rights (status 403)',
    };
  return {
    isMistake: status === NOT_IMPLEMENTED || (status >= 300 && status < 500 && !PASSING.has(status)),
    why: `${messageOf(error) || code}${status >= 300 ? ` (status ${status}, ${name})` : ''}`,
  };
}

/** Cuts the bytes into whole parts, followed by a shorter one, which may be empty. */
async function* partsOf(chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<Buffer> {
  // One buffer serves all parts, since each is sent before the next one is filled.
  const part = Buffer.allocUnsafe(PART_BYTES);
  let filled = 0;
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + PART_BYTES - filled);
      part.set(piece, filled);
      at += piece.length;
      filled = (filled + piece.length) % PART_BYTES;
      if (filled === 0) yield part;
    }
  yield part.subarray(0, filled);
}

/** The HTTP status of the SDK's error, or 0. */
function statusOf(error: unknown): number {
  return (error as { $metadata?: { httpStatusCode?: number } } | undefined)?.$metadata?.httpStatusCode ?? 0;
}

function nullAt(status: number): (error: unknown) => null {
  return (error) => {
    if (statusOf((error as Error).cause) === status) return null;
    throw error;
  };
}

function md5(bytes: Uint8Array): string {
  return createHash('md5').update(bytes).digest('base64');
}
