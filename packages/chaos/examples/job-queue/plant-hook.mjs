/** @type {(typeof import('./mistakes.mjs').MISTAKES)[string]} */
let mistake;

/** @param {typeof mistake} data */
export function initialize(data) {
  mistake = data;
}

/**
 * Changes one file of the job queue while Node loads it. The file on disk stays as it is.
 * @type {import('node:module').LoadHook}
 */
export async function load(url, context, nextLoad) {
  const loaded = await nextLoad(url, context);
  if (!url.endsWith(`/examples/job-queue/${mistake.file}`)) return loaded;
  let source = String(loaded.source);
  for (const [correct, mistaken] of mistake.changes) {
    if (source.split(correct).length !== 2)
      throw new Error(`${mistake.file} must have this once: ${correct}`);
    source = source.replace(correct, () => mistaken);
  }
  return { ...loaded, source };
}
