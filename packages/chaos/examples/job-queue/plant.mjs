// Plants a mistake in the job queue and runs its unchanged test: `node plant.mjs local-time`.
import { register } from 'node:module';

import { MISTAKES } from './mistakes.mjs';

const name = process.argv[2];
if (!Object.hasOwn(MISTAKES, name)) {
  console.error(`usage: node plant.mjs ${Object.keys(MISTAKES).join(' | ')}`);
  process.exit(2);
}

const mistake = MISTAKES[name];
console.log(`in ${mistake.file}:`);
for (const [correct, mistaken] of mistake.changes)
  console.log(`- ${correct}${mistaken && `\n+ ${mistaken}`}`);
register('./plant-hook.mjs', import.meta.url, { data: mistake });
await import('./test.mjs');
