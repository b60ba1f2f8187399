import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import type { ComposeModel } from '../model/compose-model.ts';
import { planBuilds } from './plan-builds.ts';
import { renameImages } from './rename-images.ts';

it.each([
  ['from --platform=$P base:1 as build\r\n', 'from --platform=$P new as build\r\n'],
  ['ARG NAME=other\nARG TAG="1"\nFROM ${NAME}:$TAG', 'ARG NAME=other\nARG TAG="1"\nFROM new'],
  ['FROM \\\n base:${TAG:-1}', 'FROM  new'],
  ['FROM x\nCOPY --from=base /a /b', 'FROM x\nCOPY --from=new /a /b'],
  [
    'RUN \\\n --mount=type=bind,from=base,target=/a true',
    'RUN \\\n --mount=type=bind,from=new,target=/a true',
  ],
  ['FROM x AS base\nFROM base\n# FROM base:1', 'FROM x AS base\nFROM base\n# FROM base:1'],
])('renameImages renames the images in the Dockerfile %j', (dockerfile, expected) => {
  expect(
    renameImages(dockerfile, { NAME: 'base' }, (image) => (/^base(:1)?$/.test(image) ? 'new' : undefined)),
  ).toBe(expected);
});

it('planBuilds builds a base image before the image that uses it', async () => {
  const scratch = mkdtempSync(join(tmpdir(), 'seaworthy-builds-'));
  onTestFinished(() => rmSync(scratch, { recursive: true }));
  const services: ComposeModel['services'] = {
    api: { build: { dockerfile_inline: 'FROM shop-common' } },
    common: { build: { dockerfile_inline: 'FROM debian' } },
    db: {
      image: 'postgres',
      build: { dockerfile_inline: 'FROM postgres' },
      pre_start: [{ image: 'shop-api:latest' }],
    },
  };
  expect(
    await planBuilds({ services }, { project: 'shop', scratch, onCaveat: () => expect.unreachable() }),
  ).toEqual([['common', 'db'], ['api']]);
  expect(readFileSync(services['api']?.build?.dockerfile ?? '', 'utf8')).toBe(
    `FROM ${services['common']?.image}`,
  );
  expect(services['db']?.pre_start).toEqual([{ image: services['api']?.image }]);
});
