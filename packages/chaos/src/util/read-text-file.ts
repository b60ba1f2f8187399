import { isUtf8 } from 'node:buffer';
import { readFile } from 'node:fs/promises';

/**
 * Reads a file that a person wrote. It must be UTF-8, or UTF-16 with a byte order mark, as is common on Windows. Throws
 * on invalid bytes, instead of turning them into replacement characters.
 */
export async function readTextFile(path: string): Promise<string> {
  const bytes = await readFile(path);
  const mark = bytes.toString('hex', 0, 2);
  if (mark === 'fffe' || mark === 'feff')
    return new TextDecoder(mark === 'fffe' ? 'utf-16le' : 'utf-16be', { fatal: true }).decode(bytes);
  if (isUtf8(bytes)) return new TextDecoder().decode(bytes);
  const lines = bytes.toString('latin1').split('\n');
  const index = lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1')));
  throw new Error(`line ${index + 1} is not UTF-8; save the file as UTF-8`);
}
