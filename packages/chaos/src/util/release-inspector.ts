/** If `--inspect` has opened a port in this process, frees it for a child process that gets the same flags. */
export async function releaseInspector(): Promise<void> {
  const flags = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ');
  if (/(?:^|\s)--inspect(?:-brk|-wait)?(?:[=\s]|$)/.test(flags)) (await import('node:inspector')).close();
}
