import { readFile } from 'node:fs/promises';

import type { Bypass } from '../environment.ts';

export interface LoggedConnections {
  readonly bypasses: readonly Bypass[];
  /**
   * Whether every node has kept a log and no node has used UDP. The logs do not record enough about UDP to rule out a
   * bypass.
   */
  readonly isComplete: boolean;
}

/** The direct connections that the nodes have ever made, from the files of `connection-log.cjs`. */
export async function readConnectionLogs(files: ReadonlyMap<string, string>): Promise<LoggedConnections> {
  const logs = await Promise.all(
    [...files].map(async ([node, file]) => ({ node, lines: (await readFile(file, 'utf8')).split('\n') })),
  );
  const bypasses = logs.flatMap(({ node: from, lines }) =>
    [...new Set(lines.filter((line) => line.startsWith('dial ')))].flatMap((line) => {
      const port = Number(line.slice('dial '.length));
      const listeners = logs.filter((log) => log.lines.includes(`listen ${port}`)).map(({ node }) => node);
      if (listeners.includes(from)) return [];
      return listeners.map((to): Bypass => ({ from, to, protocol: 'tcp', port }));
    }),
  );
  return {
    bypasses,
    isComplete: logs.every(({ lines }) => lines.includes('loaded') && !lines.includes('udp')),
  };
}
