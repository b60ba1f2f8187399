import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { ComposeCli } from './compose-cli.ts';
import { resolveIncludedSecrets } from './included-secrets.ts';
import { readModel } from './read-model.ts';

const user = (name: string, variable: string, more: object = {}): string =>
  JSON.stringify({
    services: { [name]: { image: 'none', secrets: [name] } },
    secrets: { [name]: { environment: variable } },
    ...more,
  });

it.runIf(process.env['SEAWORTHY_TEST_DOCKER'] === '1')(
  'the secrets of included files come from their own variables (SEAWORTHY_TEST_DOCKER=1)',
  async () => {
    const scratch = mkdtempSync(join(tmpdir(), 'seaworthy-include-'));
    onTestFinished(() => rmSync(scratch, { recursive: true }));
    const written = {
      'compose.yml': user('app', 'TOKEN', {
        include: ['${FOLDER}/compose.yml', { path: 'queue.yml', env_file: 'queue.env' }],
      }),
      '.env': 'FOLDER=db\nTOKEN=outer',
      'db/compose.yml': user('db', 'PASSWORD', {
        include: [{ path: 'cache.yml', project_directory: 'cache' }],
      }),
      'db/.env': "PASSWORD='a$b'",
      'db/cache.yml': user('cache', 'KEY'),
      'db/cache/.env': 'TOKEN=inner\nKEY=${TOKEN}-key',
      'queue.yml': user('queue', 'PASSWORD'),
      'queue.env': 'PASSWORD=007',
    };
    for (const [name, text] of Object.entries(written)) {
      mkdirSync(dirname(join(scratch, name)), { recursive: true });
      writeFileSync(join(scratch, name), text);
    }
    const [cli, files] = [await ComposeCli.find(), [join(scratch, 'compose.yml')]];
    if (/^v?1\./.test(await cli.run(['version', '--short']))) {
      await expect(readModel(cli, files, [])).rejects.toMatchObject({ code: 'environment_unavailable' });
      return;
    }
    const model = await readModel(cli, files, []);
    const variables = await resolveIncludedSecrets(model, { cli, files, scratch });
    const values = Object.entries(model.secrets ?? {}).map(([name, { environment = '' }]) => [
      name,
      variables[environment],
    ]);
    expect(Object.fromEntries(values)).toEqual({
      app: undefined,
      db: 'a$b',
      cache: 'outer-key',
      queue: '007',
    });
  },
);
