/**
 * The environment without the variables that nx and npm add for a target. Those variables would colour a child's
 * output, and make its builds use this workspace.
 */
export function withoutNx() {
  const added = /^(?:NX_|npm_(?!config)|FORCE_COLOR$|INIT_CWD$)/;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !added.test(name)));
}
