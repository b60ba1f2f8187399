/** Reports a mistake that does not stop the program: as a process warning where there are such, else on the console. */
export function warn(code: string, text: string): void {
  const { process } = globalThis as { process?: Partial<NodeJS.Process> };
  if (typeof process?.emitWarning === 'function') process.emitWarning(text, { code });
  else console.warn(`[${code}] ${text}`);
}
