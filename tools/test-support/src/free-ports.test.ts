import { expect, it } from 'vitest';

import { freeBasePort, freePorts } from './free-ports.ts';

it('hands no port out twice', async () => {
  const base = await freeBasePort(2, 100);
  const ports = [
    base,
    base + 1,
    base + 100,
    base + 101,
    ...(await freePorts(200)),
    ...(await freePorts(200)),
  ];
  expect(new Set(ports).size).toBe(404);
});
