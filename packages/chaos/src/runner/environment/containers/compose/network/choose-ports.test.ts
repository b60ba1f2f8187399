import { expect, it } from 'vitest';

import { defineSystem } from '../../../define-system.ts';
import { choosePorts } from './choose-ports.ts';

it("choosePorts guesses a role's port from its image, unless the role declares `ports: 'none'`", async () => {
  const described = defineSystem({ name: 'shop', roles: { api: { ports: {} }, worker: { ports: 'none' } } });
  const nodes = ['api', 'worker'];
  const system = { ...described, ...described.forRoles?.(new Map(nodes.map((id) => [id, id]))) };
  const project = {
    nodes,
    replicaOf: (service: string) => ({ service, number: 1, count: 1 }),
    declarationOf: () => ({}),
    imageOf: () => ({ ExposedPorts: { '3000/tcp': {} } }),
  };
  expect(Object.fromEntries(await choosePorts(project, { system }))).toMatchObject({
    api: { named: [{ port: 3000 }], isGuessed: true },
    worker: { named: [] },
  });
});
