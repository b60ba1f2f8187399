import process from 'node:process';

/** Reports a problem for which there is no listener as a process warning, which Node.js prints to standard error. */
export function warnProcess(message: string): void {
  process.emitWarning(message, 'SeaworthyWarning');
}

/**
 * For authors of ports: makes a user's listener safe to call in the middle of other work. An error that the listener
 * throws becomes a process warning. If there is no listener, the warning itself becomes one.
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
