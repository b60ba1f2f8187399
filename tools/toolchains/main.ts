// Runs the commands from the README and the installation guide, with every supported version of npm.
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { buildImage, installFromGit, installFromTarballs } from './installs.ts';
import { UserAccount, type Toolchain } from './user-account.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const TOOLCHAINS: readonly Toolchain[] = [
  { name: 'node-26', node: '26' },
  { name: 'npm-12', node: '26', npm: '12' },
];

const names = process.argv.slice(2);
const known = TOOLCHAINS.map(({ name }) => name);
if (!names.every((name) => known.includes(name))) {
  console.error(`usage: npx nx run tools:toolchains [${known.join('] [')}]`);
  process.exit(2);
}

const table: Record<string, Record<string, string>> = {};
for (const toolchain of TOOLCHAINS) {
  if (names.length > 0 && !names.includes(toolchain.name)) continue;
  const account = new UserAccount(toolchain, join(ROOT, 'store', 'toolchains', toolchain.name));
  try {
    console.log(`${toolchain.name}: ${account.setUp(ROOT)}`);
    await Promise.all([stepsInClone(account), stepsFromCommit(account)]);
  } finally {
    account.remove();
  }
}
console.table(table);

async function stepsInClone(account: UserAccount): Promise<void> {
  if (!(await step(account, 'npm ci', 'cd seaworthy && npm ci'))) return;
  await step(account, 'chaos:test', 'cd seaworthy && npx nx run chaos:test');
  await step(account, 'tarballs', installFromTarballs());
  await step(account, 'npm test', 'cd seaworthy && npm test');
}

/**
 * These steps read only the committed files of the clone, so the steps that run in the clone at the same time do not
 * disturb them.
 */
async function stepsFromCommit(account: UserAccount): Promise<void> {
  await step(account, 'git', installFromGit());
  await step(account, 'image', buildImage());
}

async function step(account: UserAccount, name: string, script: string): Promise<boolean> {
  const start = performance.now();
  const { isOk, log } = await account.run(name, script);
  const result = isOk ? `ok, ${Math.round((performance.now() - start) / 1000)} s` : 'FAILED';
  (table[account.toolchain.name] ??= {})[name] = result;
  console.log(`${account.toolchain.name}, ${name}: ${result}${isOk ? '' : `, see ${log}`}`);
  if (!isOk) process.exitCode = 1;
  return isOk;
}
