import { setFlagsFromString } from 'node:v8';

import type { NodeEvent } from '@seaworthy/core';

/** Starting a cluster appends fewer entries than this. */
const IN_USE_ENTRIES = 32;

/**
 * The flags that make V8 optimize a function after about a tenth of the usual number of calls. Their names
 * change with V8's version, and an unknown one prints an error, so a version that was not measured gets none.
 */
function flagsFor(v8Version: string): readonly string[] {
  // Node.js 24, and only its quick compiler. Starting the slow one early, which is all that Node.js 20 has, costs more than it gains.
  if (v8Version.startsWith('13.6.'))
    return ['--invocation-count-for-maglev=40', '--minimum-invocations-after-ic-update=40'];
  return [];
}

/**
 * Shortens V8's warm-up. A request passes through hundreds of functions once each, so by default they stay
 * unoptimized, at half their speed, for thousands of requests. The returned listener lowers the thresholds once
 * the log grows: an idle server would only spend memory on compiling its timers. Tests replace the arguments.
 */
export function optimizeEarly(
  v8Version = process.versions.v8,
  setFlag: (flag: string) => void = setFlagsFromString,
): (event: NodeEvent) => void {
  let startIndex: number | undefined;
  let isDone = false;
  return (event) => {
    if (isDone || event.type !== 'progress') return;
    startIndex ??= event.last;
    if (event.last < startIndex + IN_USE_ENTRIES) return;
    isDone = true;
    for (const flag of flagsFor(v8Version)) setFlag(flag);
  };
}
