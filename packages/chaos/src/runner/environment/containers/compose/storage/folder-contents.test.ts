import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { selectContents, type Purpose } from './folder-contents.ts';

it.each<[Purpose, string[], string[]]>([
  ['unknown', [], ['state.json', 'segments/0001']],
  ['unknown', [], ['pg/PG_VERSION', 'pg/postgresql.conf']],
  ['unknown', ['redis.conf', 'password'], ['dump.rdb', 'nodes-7001.conf', 'appendonlydir/manifest']],
  ['unknown', ['app.js', 'db/pool.js', 'node_modules/x/a.log'], ['data/state.json', 'app.sqlite']],
  ['unknown', ['etcd.yml'], ['member/snap/db']],
  ['data', ['redis.conf', 'scripts/init.sh'], ['state.json', 'metadata/table.sql']],
  ['data', ['package.json', 'views/home.pug'], ['sets.log']],
  ['input', ['users.json'], []],
])('a folder is copied without its old data (purpose: %s, copied: %j, omitted: %j)', (purpose, kept, old) => {
  const folder = mkdtempSync(join(tmpdir(), 'seaworthy-contents-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const file of [...kept, ...old]) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), 'text');
  }
  const { entries, trees } = selectContents(folder, purpose);
  const isCopied = (file: string): boolean =>
    entries.includes(file) || trees.some((tree) => file.startsWith(tree));
  expect([...kept, ...old].filter(isCopied)).toEqual(kept);
});
