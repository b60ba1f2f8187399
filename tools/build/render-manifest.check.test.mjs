import { spawnSync } from 'node:child_process';

import { expect, it } from 'vitest';

import { renderManifest } from './render-manifest.mjs';

const hasHelm = spawnSync('helm', ['version']).status === 0;

it.skipIf(!hasHelm)(
  'docker/kubernetes.yaml matches the rendered chart (`npm run generate` updates it)',
  async () => {
    await expect(renderManifest()).toMatchFileSnapshot('../../docker/kubernetes.yaml');
  },
);
