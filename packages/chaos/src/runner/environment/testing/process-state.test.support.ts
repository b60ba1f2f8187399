import { readFileSync } from 'node:fs';

/** The letter that Linux has for the state of a process, or `gone`; read without the code under test. */
export function stateOf(pid: number): string {
  try {
    const state = /^State:\s+(\S)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 'X';
    return 'ZX'.includes(state) ? 'gone' : state;
  } catch {
    return 'gone';
  }
}
