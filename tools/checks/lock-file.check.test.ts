import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

interface Locked {
  readonly link?: boolean;
  readonly resolved?: string;
  readonly integrity?: string;
  readonly version?: string;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const { packages } = JSON.parse(
  readFileSync(new URL('../../package-lock.json', import.meta.url), 'utf8'),
) as {
  packages: Record<string, Locked>;
};
const downloaded = Object.entries(packages).filter(
  ([path, { link }]) => path.includes('node_modules/') && !link,
);

/** The package that Node finds by `name` from the package at `path`. */
function resolve(path: string, name: string): Locked | undefined {
  if (path === '') return packages[`node_modules/${name}`];
  return packages[`${path}/node_modules/${name}`] ?? resolve(path.replace(/\/?[^/]+$/, ''), name);
}

it('the lock file has a hash for every package, and names no registry', () => {
  const wrong = downloaded.filter(
    ([, { integrity, resolved }]) => integrity === undefined || resolved !== undefined,
  );
  expect(wrong.map(([path]) => path)).toEqual([]);
});

// npm silently omits an optional package that it cannot download. `npm ci` on that package's platform would then lack
// the binary.
it('the lock file has the binaries for every platform', () => {
  const missing = downloaded.flatMap(([path, { optionalDependencies = {} }]) =>
    Object.entries(optionalDependencies).filter(([name, range]) => {
      const version = resolve(path, name)?.version;
      return version === undefined || (/^\d+\.\d+\.\d+$/.test(range) && version !== range);
    }),
  );
  expect(missing).toEqual([]);
});
