// A location is a path, or a URL of the form s3://bucket/key.
import { basename, dirname } from 'node:path';

import { DirectoryStore, openFile } from './directory-store.ts';
import { ObjectStoreError, type ObjectStore, type StoredObject } from './object-store.ts';

/** Joining paths turns `s3://` into `s3:/`. */
const URL_LIKE = /^(?:s3:|[a-z][a-z0-9+.-]+:\/\/)/i;
/** The key is taken as it is written, as the AWS command line does, and is not decoded like the path of a URL. */
const S3 = /^s3:\/\/([\w.-]+)(?:\/(.*))?$/is;
/** Some services store such a name in its simplified form, and then do not list it. */
const ODD_FOLDER = /\/\/|\/\.\.?(?:\/|$)/;

/** @internal Whether a location is in S3. Throws for any other URL and for empty text, which would otherwise name a local directory. */
export function isInS3(location: string): boolean {
  if (S3.test(location) && !ODD_FOLDER.test(location.slice('s3://'.length))) return true;
  if (location !== '' && !URL_LIKE.test(location)) return false;
  throw new ObjectStoreError(
    'invalid_argument',
    'expected a path or s3://bucket/name, without "//" or ".." in the name. For another service that speaks S3, also set AWS_ENDPOINT_URL',
  );
}

/** Opens the directory or prefix at `location`, which need not exist yet. The caller must close it. */
export async function openStore(location: string): Promise<ObjectStore> {
  if (!isInS3(location)) return new DirectoryStore(location);
  const [, bucket = '', key = ''] = S3.exec(location) ?? [];
  const { openS3Store } = await import('./s3-store.ts');
  return await openS3Store(bucket, key === '' || key.endsWith('/') ? key : `${key}/`);
}

/** The location of the folder that holds `location`, and the name within it. The name is empty for a bucket. */
export function splitLocation(location: string): readonly [folder: string, name: string] {
  if (!isInS3(location)) return [dirname(location), basename(location)];
  const [, bucket = '', key = ''] = S3.exec(location) ?? [];
  const end = key.lastIndexOf('/') + 1;
  return [`s3://${bucket}/${key.slice(0, end)}`, key.slice(end)];
}

export async function withStore<Result>(
  location: string,
  use: (store: ObjectStore) => Promise<Result>,
): Promise<Result> {
  const store = await openStore(location);
  try {
    return await use(store);
  } finally {
    store.close();
  }
}

/** Fails with an {@link ObjectStoreError}, or with the errors of `fs.open`. */
export async function openObject(location: string): Promise<StoredObject> {
  if (!isInS3(location)) return await openFile(location);
  const [folder, name] = splitLocation(location);
  const store = await openStore(folder);
  try {
    const object = name === '' ? null : await store.open(name);
    if (object === null)
      throw new ObjectStoreError('invalid_argument', `${location} does not exist as a backup or an archive`);
    return { ...object, close: () => Promise.resolve(store.close()) };
  } catch (error) {
    store.close();
    throw error;
  }
}
