// An archive holds a folder, and the contents that a test must find in that folder. Its format is Brotli-compressed
// JSON, which needs no program other than Node.
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';

interface Archive<Expected> {
  readonly expected: Expected;
  /** The contents of each path, or null for a folder. Latin-1 keeps every byte, and compresses better than Base64. */
  readonly files: Record<string, string | null>;
}

/**
 * Lock files are omitted because they describe the machine that recorded the data. The other files are omitted because
 * they are large, and `analyze` does not read them.
 */
const OMITTED = /^(?:lock(?:\..+)?|live\.jsonl|index\.html)$/;

/**
 * Writes a new archive. It refuses to replace an existing archive, because only the release that recorded an archive
 * can produce its data.
 */
export async function pack(folder: string, expected: unknown, file: string): Promise<void> {
  const archive: Archive<unknown> = { expected, files: {} };
  for (const name of (await readdir(folder, { recursive: true })).sort()) {
    if (OMITTED.test(basename(name))) continue;
    const path = join(folder, name);
    archive.files[name.replaceAll(sep, '/')] = (await stat(path)).isDirectory()
      ? null
      : await readFile(path, 'latin1');
  }
  const params = { [constants.BROTLI_PARAM_QUALITY]: 10 };
  await writeFile(file, brotliCompressSync(JSON.stringify(archive), { params }), { flag: 'wx' });
}

/** Writes the files of an archive into `folder`, and returns the contents that a test must find in them. */
export async function unpack<Expected>(file: string, folder: string): Promise<Expected> {
  const { expected, files } = JSON.parse(
    brotliDecompressSync(await readFile(file)).toString(),
  ) as Archive<Expected>;
  for (const [name, contents] of Object.entries(files)) {
    const path = join(folder, name);
    await mkdir(contents === null ? path : dirname(path), { recursive: true, mode: 0o700 });
    if (contents !== null) await writeFile(path, contents, { encoding: 'latin1', mode: 0o600 });
  }
  return expected;
}
