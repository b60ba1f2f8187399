import { main } from './main.ts';
import type { Io } from './main.ts';

/** A line of a history. */
export function event(process: number, type: string, f: string, value?: unknown): string {
  return JSON.stringify({ process, type, f, key: 'k', value });
}

/** Runs the command in this process. Every file that the command reads has the text `content`. */
export async function run(
  args: readonly string[],
  content?: string,
  io: Partial<Io> = {},
): Promise<{ readonly code: number; readonly out: string; readonly err: string }> {
  let out = '';
  let err = '';
  const code = await main(args, {
    async *read(path) {
      const error = new Error(`ENOENT: no such file or directory, open '${path}'`);
      if (content === undefined) throw Object.assign(error, { syscall: 'open' });
      yield new TextEncoder().encode(content);
    },
    writeFile: async () => undefined,
    out: (text) => void (out += text),
    err: (text) => void (err += text),
    columns: undefined,
    signal: new AbortController().signal,
    releaseInterrupt: () => undefined,
    ...io,
  });
  return { code, out, err };
}
