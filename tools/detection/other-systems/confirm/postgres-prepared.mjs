// After a crash during a checkpoint, the recovery finds a prepared transaction both in its file and in the log, and fails.
import assert from 'node:assert/strict';

import test, { connect } from '../releases/postgres-prepared.mjs';
import { confirm, eventually, restart, within } from './script.mjs';

// This many prepared transactions make the checkpoint slow enough to be interrupted.
const PREPARED = 900;

await confirm(test, async (server) => {
  const [node] = server.nodes;
  async function queryOnce(statement) {
    const { query, close } = await connect(node);
    return await query(statement).finally(close);
  }
  await eventually(() => queryOnce('CREATE TABLE numbers (n integer)'));
  const { query, close } = await connect(node);
  // The recovery ignores the files of transactions that began after the last complete checkpoint.
  await query("BEGIN; INSERT INTO numbers VALUES (0); CHECKPOINT; PREPARE TRANSACTION 'first'");
  await query(Array.from({ length: PREPARED }, (_, n) => `BEGIN; PREPARE TRANSACTION '${n}'`).join(';'));
  const checkpoint = queryOnce('CHECKPOINT').catch(() => 'interrupted');
  await eventually(async () => (await query("SELECT pg_ls_dir('pg_twophase')")).length > 1, 1);
  close();
  await restart(server, node.id).catch(() => {});
  assert.equal(await checkpoint, 'interrupted');

  if (await within(20_000, () => queryOnce('SELECT 1'))) return undefined;
  const failure = /FATAL: +(lock .* is already held)/.exec(await server.logs(node.id));
  assert(failure, await server.logs(node.id));
  return `the server does not start again: ${failure[1]}`;
});
