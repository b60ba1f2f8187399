import { readFile } from 'node:fs/promises';

import { decodeText } from '@seaworthy/porcupine/internal';

import { ChaosError, messageOf } from '../errors.ts';

/**
 * Reads a file that a user gives the runner. It must be UTF-8, or UTF-16 with a byte order mark, as is common on
 * Windows. Throws on invalid bytes, instead of turning them into replacement characters.
 */
export async function readTextFile(path: string): Promise<string> {
  let text = '';
  for await (const piece of decodeText([await readFile(path)], 'utf-8', 'save the file as UTF-8'))
    text += piece;
  return text;
}

/** Like {@link readTextFile}, but returns undefined if there is no such file. Throws `unreadable_file`. */
export async function readTextFileIfAny(path: string): Promise<string | undefined> {
  try {
    return await readTextFile(path);
  } catch (cause) {
    if (['ENOENT', 'ENOTDIR', 'EISDIR'].includes((cause as NodeJS.ErrnoException).code ?? ''))
      return undefined;
    throw new ChaosError('unreadable_file', `cannot read ${path}: ${messageOf(cause)}`, { cause });
  }
}
