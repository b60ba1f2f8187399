/** The environment without what nx and npm add for a target, which would colour a child's output and send its builds to this workspace. */
export function withoutNx() {
  const added = /^(?:NX_|npm_(?!config)|FORCE_COLOR$|INIT_CWD$)/;
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !added.test(name)));
}
