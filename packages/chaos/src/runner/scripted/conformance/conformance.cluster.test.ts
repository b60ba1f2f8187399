// The part of the conformance test that runs for every change. `nx run chaos:conformance` runs the whole test.
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';

import { temporaryFolder, type TemporaryFolder } from '../../environment/process/cleanup/temporary-folder.ts';
import { hasNamespaces } from '../../environment/testing/has-namespaces.test.support.ts';
import { FAULTS } from '../../nemesis/faults/index.ts';
import { casesOf } from './cases.test.support.ts';
import { startSensors } from './places.test.support.ts';
import type { Sensors } from './sensors.test.support.ts';
import { ROWS } from './table.test.support.ts';

const QUICK = /refused$|^(clock-jump|partition-one-way|pause) is|^narrow joins/;

it('every built-in fault has a row in the conformance test', () => {
  expect(Object.keys(ROWS).sort()).toEqual(FAULTS.map(({ fault }) => fault.name).sort());
});

describe.runIf(hasNamespaces())('in namespaces', () => {
  let folder: TemporaryFolder;
  let sensors: Sensors;

  beforeAll(async () => {
    folder = await temporaryFolder('seaworthy-sensors-');
    sensors = await startSensors('namespaces', { directory: folder.path, prepare: ['clock-jump'] });
  });
  afterEach(() => sensors.system.heal());
  afterAll(() => sensors.system.stop().finally(() => folder.remove()));

  it.each(casesOf('namespaces').filter(({ title }) => QUICK.test(title)))('$title', ({ run }) =>
    run(sensors),
  );
});
