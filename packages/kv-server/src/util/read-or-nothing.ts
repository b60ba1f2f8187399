import { readFileSync } from 'node:fs';

/** Returns an empty text for a file that cannot be read. */
export function readOrNothing(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
