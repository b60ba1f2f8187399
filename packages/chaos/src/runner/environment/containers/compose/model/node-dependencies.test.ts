import { expect, it } from 'vitest';

import { nodeDependencies } from './node-dependencies.ts';

it('nodeDependencies finds indirect dependencies through services that are not nodes', () => {
  const services = {
    api: { depends_on: ['migrate', 'db', 'queue'], links: ['cache:redis'] },
    migrate: { depends_on: { db: { condition: 'service_healthy' } } },
    queue: { depends_on: ['disk'] },
    db: {},
    cache: {},
    disk: {},
  };
  const found = nodeDependencies({ services }, 'api', ['api', 'db', 'cache', 'queue', 'disk']);
  expect(Object.fromEntries(found)).toEqual({ db: 'healthy', cache: 'started', queue: 'started' });
});
