// Counts the objects that an archiver writes for an idle cluster. Access control is on, because logins and their
// renewals could add to the log although no user writes.
import { setTimeout as pause } from 'node:timers/promises';

import { connect } from '@seaworthy/client';

import { atMost, targetLine } from '../targets.mjs';
import { startArchiver } from './archiver.mjs';
import { Contents } from './contents.mjs';
import { mark } from './loads.mjs';

const ROOT = { user: 'root', password: 'correct horse' };
const LOGIN = { SEAWORTHY_USER: ROOT.user, SEAWORTHY_PASSWORD: ROOT.password };

export async function measureIdle({ cluster, destinations, idleSeconds }) {
  await asRoot(cluster, async ({ access }) => {
    await access.setUser(ROOT.user, { password: ROOT.password, roles: ['root'] });
    await access.enable();
  });
  await using stack = new AsyncDisposableStack();
  const opened = [];
  for (const { newArchive } of destinations) {
    const archive = newArchive();
    stack.use(await startArchiver(cluster, archive, LOGIN));
    opened.push(stack.use(await Contents.open(archive)));
  }
  const archiveOnePut = async () => {
    const revision = await asRoot(cluster, mark);
    for (const contents of opened) await contents.untilHas(revision);
  };
  const listAll = () => Promise.all(opened.map(async (contents) => new Set(await contents.names())));

  await archiveOnePut();
  const before = await listAll();
  await pause(idleSeconds * 1000);
  const after = await listAll();
  // An archiver that had stopped working would have written nothing either.
  await archiveOnePut();
  return destinations.map(({ name }, at) =>
    targetLine(`${name}: objects written in ${idleSeconds} s`, atMost(0), {
      measured: after[at].difference(before[at]).size,
    }),
  );
}

async function asRoot({ endpoints }, use) {
  await using kv = await connect({ endpoints, timeoutMs: 30_000, ...ROOT });
  return await use(kv);
}
