import process from 'node:process';

/** Reports what no listener would hear as a warning of the process, which Node.js prints to standard error. */
export function warnProcess(message: string): void {
  process.emitWarning(message, 'SeaworthyWarning');
}

/**
 * For authors of ports: makes a user's listener safe to call in the middle of other work. What it throws becomes a warning of the
 * process; without a listener, the warning itself does.
 */
export function warningListener<Warning extends { readonly message: string }>(
  listener: ((warning: Warning) => void) | undefined,
): (warning: Warning) => void {
  return (warning) => {
    if (typeof listener !== 'function') return warnProcess(warning.message);
    try {
      listener(warning);
    } catch (error) {
      warnProcess(`a listener threw ${String(error)} at this warning: ${warning.message}`);
    }
  };
}
