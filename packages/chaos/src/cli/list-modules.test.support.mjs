// With `node --import`, appends the URL of every module that the process loads to the file `MODULE_LIST`.
import { appendFileSync } from 'node:fs';
import * as modules from 'node:module';
import { isMainThread } from 'node:worker_threads';

if (parseInt(process.versions.node) >= 26) modules.registerHooks({ load });
else if (isMainThread) modules.register(import.meta.url);

export function load(url, context, nextLoad) {
  appendFileSync(process.env.MODULE_LIST, `${url}\n`);
  return nextLoad(url, context);
}
