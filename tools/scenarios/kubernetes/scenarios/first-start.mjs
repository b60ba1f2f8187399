import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { withClient } from '../runner/clients.mjs';
import { provideVolumes } from '../runner/volumes.mjs';
import { waitFor } from '../runner/wait.mjs';

/** Runs a block of commands under a heading of docs/operating/kubernetes.md, with this run's image and namespace. */
async function runSection(release, heading, { variables = '', block = 0 } = {}) {
  const sections = (await readFile('kubernetes.md', 'utf8')).split('\n## ');
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  const [, commands] = [...section.matchAll(/```sh\n(.*?)```/gs)][block];
  const { repository, current: tag } = release.images;
  const values = { image: { repository, tag }, resources: { requests: { cpu: '50m' } } };
  await writeFile(join(release.directory, 'run.json'), JSON.stringify(values));
  return await release.shell(`
    helm() { if [ "$1" = install ]; then command helm "$@" -f run.json; else command helm "$@"; fi; }
    ${variables}
    ${commands.replaceAll('.default.svc', `.${release.namespace}.svc`)}`);
}

const put = (release, key) =>
  waitFor(`${key} to be written`, () => release.withClient((kv) => kv.put(key, key)));

async function keysOf(kv) {
  const keys = [];
  for await (const { key } of kv.list()) keys.push(key);
  return keys;
}

async function assertLoginRequired(release) {
  const { endpoints } = await release.clientOptions();
  await assert.rejects(
    withClient({ endpoints }, (kv) => kv.put('anonymous', '')),
    { code: 'unauthenticated' },
  );
}

export const rootUser = {
  name: 'root-user',
  promises: ['available'],
  async run(release) {
    assert.match(await runSection(release, 'Install'), /leader/);
    await release.startWriter();
    const { password } = await release.clientOptions();
    assert.equal(await runSection(release, 'The root user'), password);
    await assertLoginRequired(release);

    const secrets = () =>
      release.kubectl('get', 'secret', 'seaworthy-peers', 'seaworthy-root', '-o', 'jsonpath={..data}');
    const generated = await secrets();
    await release.upgrade({ options: { 'max-key-bytes': 16_384 } });
    assert.equal(await secrets(), generated, 'an upgrade generated a secret anew');
    const printed = await release.kubectl('exec', 'seaworthy-0', '--', 'seaworthy-server', '--print-config');
    assert.equal(Number(JSON.parse(printed)['max-key-bytes'].value), 16_384);
    assert.equal(Number(JSON.parse(printed)['memory-bytes'].value), 2 ** 31);
  },
};

export const accessLater = {
  name: 'access-later',
  promises: ['available'],
  async run(release) {
    await release.beginInstall({ auth: { enabled: false }, options: { insecure: true } });
    await assert.rejects(release.beginUpgrade({ auth: { enabled: true } }), /would lock out the clients/);
    await runSection(release, 'Turn access control on later');
    await release.untilHealthy();
    await release.startWriter();
    await runSection(release, 'Turn access control on later', { block: 1 });
    await release.untilHealthy();
    await assertLoginRequired(release);
  },
};

/** With TLS. */
export const backupAndRestore = {
  name: 'backup-and-restore',
  promises: ['available'],
  async run(release) {
    await runSection(release, 'TLS');
    await release.untilHealthy();
    await put(release, 'before');
    const [file] = /[\w-]+\.seaworthy-backup/.exec(await runSection(release, 'Backups'));
    await put(release, 'after');
    await runSection(release, 'Restore', { variables: `FILE=${file}` });
    await release.untilHealthy();
    assert.deepEqual(await waitFor('the keys', () => release.withClient(keysOf)), ['before']);

    // Start three pods at once, and leave the value `restore` set. The pod that has restored the backup must not
    // restore it again later.
    await release.shell(`
      helm uninstall seaworthy --cascade foreground --wait
      kubectl delete pvc data-seaworthy-{0,1,2}`);
    await provideVolumes();
    await release.install({
      tls: { enabled: true, existingSecret: 'seaworthy-tls' },
      restore: { volume: { persistentVolumeClaim: { claimName: 'seaworthy-backup' } }, file },
    });
    assert.deepEqual(await waitFor('the keys', () => release.withClient(keysOf)), ['before']);
    await release.startWriter();
    const ids = (await release.members()).map(({ id }) => id);
    await release.kubectl('delete', 'pvc', 'data-seaworthy-0', '--wait=false');
    await release.destroyPods(['seaworthy-0']);
    await waitFor('a new member', async () => (await release.members()).some(({ id }) => !ids.includes(id)));
    await release.untilHealthy();
    assert.doesNotMatch(await release.kubectl('logs', 'seaworthy-0'), /restoring/);
  },
};
