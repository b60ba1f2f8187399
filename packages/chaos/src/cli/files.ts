import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ChaosError, messageOf } from '../errors.ts';
import { readTextFile } from '../util/read-text-file.ts';

/** The directory in which the user typed the command; task runners change the working directory. */
export function startFolder(): string {
  return process.env['INIT_CWD'] ?? process.cwd();
}

/**
 * Returns the path unchanged, unless the file exists only relative to {@link startFolder}. In that case the path is
 * resolved against that folder.
 */
export function findPath(path: string): string {
  const typed = resolve(startFolder(), path);
  return !existsSync(path) && existsSync(typed) ? typed : path;
}

export function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

export function examplePath(name: string): string {
  return fileURLToPath(new URL(`../../examples/${name}`, import.meta.url));
}

/** Throws `bad_arguments`. `shown` is the path as the user typed it; `unreadable` begins the message if the file cannot be read. */
export async function readJsonFile(
  path: string,
  { shown = path, unreadable }: { readonly shown?: string; readonly unreadable: string },
): Promise<unknown> {
  let text: string;
  try {
    text = await readTextFile(path);
  } catch (cause) {
    throw new ChaosError('bad_arguments', `${unreadable} ${shown}: ${messageOf(cause)}`, { cause });
  }
  try {
    return JSON.parse(text) as unknown;
  } catch (cause) {
    throw new ChaosError('bad_arguments', `${shown}: expected JSON (${messageOf(cause)})`, { cause });
  }
}
