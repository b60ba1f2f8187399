import process from 'node:process';

/** Emits a process warning, which Node.js prints to standard error. Use it for a problem that has no listener. */
export function warnProcess(message: string): void {
  process.emitWarning(message, 'SeaworthyWarning');
}

/**
 * For authors of ports: wraps a user's listener so that it is safe to call in the middle of other work. An error that
 * the listener throws becomes a process warning. If there is no listener, each warning is emitted as a process warning.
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
