import { platform } from '#platform';

/**
 * Reports a mistake that does not stop the program, as a process warning if the platform has them, and otherwise on the
 * console.
 */
export function warn(code: string, text: string): void {
  platform.warn(code, text);
}
