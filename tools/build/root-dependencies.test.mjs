import { expect, it } from 'vitest';

import { dependenciesOf, readManifest, readPackages } from './root-dependencies.mjs';

it('the root depends on what the packages depend on', () => {
  const remedy = 'run `node tools/build/root-dependencies.mjs && npm install`';
  const derived = dependenciesOf(readPackages());
  expect(readManifest('package.json').dependencies, remedy).toEqual(derived);
  expect(readManifest('package-lock.json').packages[''].dependencies, remedy).toEqual(derived);
});

it('leaves the packages themselves out, and refuses two versions of one dependency', () => {
  const a = { name: 'a', dependencies: { ws: '^8' } };
  expect(dependenciesOf([a, { name: 'b', dependencies: { a: '1', ws: '^8' } }])).toEqual({ ws: '^8' });
  expect(() => dependenciesOf([a, { name: 'b', dependencies: { ws: '^9' } }])).toThrow(/b wants ws \^9/);
});
