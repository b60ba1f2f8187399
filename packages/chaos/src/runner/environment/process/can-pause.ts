import type { Capability } from '../environment.ts';
import { WINDOWS_REMEDY } from '../shell.ts';

/** Whether the processes of this computer can be paused. */
export function canPause(): Capability {
  return process.platform === 'win32'
    ? { available: false, reason: `Windows has no SIGSTOP; ${WINDOWS_REMEDY}` }
    : { available: true };
}
