import { expect, it } from 'vitest';

import { dependenciesOf, readManifest, readPackages } from './root-dependencies.mjs';

it('the root package has the same dependencies as the individual packages', async () => {
  const remedy = 'run `npm run generate`, then `npm install`';
  const derived = dependenciesOf(readPackages());
  const manifest = { ...readManifest('package.json'), dependencies: derived };
  await expect(`${JSON.stringify(manifest, null, 2)}\n`, remedy).toMatchFileSnapshot('../../package.json');
  expect(readManifest('package-lock.json').packages[''].dependencies, remedy).toEqual(derived);
});

it('dependenciesOf leaves out the workspace packages, and refuses two versions of one dependency', () => {
  const a = { name: 'a', dependencies: { ws: '^8' } };
  expect(dependenciesOf([a, { name: 'b', dependencies: { a: '1', ws: '^8' } }])).toEqual({ ws: '^8' });
  expect(() => dependenciesOf([a, { name: 'b', dependencies: { ws: '^9' } }])).toThrow(/b wants ws \^9/);
});
