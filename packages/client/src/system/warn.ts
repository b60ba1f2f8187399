import { platform } from '#platform';

/**
 * Reports a mistake that does not stop the program. It emits a process warning if the platform supports that, and
 * otherwise writes to the console.
 */
export function warn(code: string, text: string): void {
  platform.warn(code, text);
}
