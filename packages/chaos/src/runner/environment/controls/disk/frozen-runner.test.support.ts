// A runner for a test to kill. It freezes a disk and prints the disk's data directory.
import { LOCAL_SHELL } from '../../shell.ts';
import { NodeDisks } from './node-disks.ts';

const disks = new NodeDisks(
  {
    nodes: ['n1'],
    runId: 'test',
    directory: '.',
    facilities: ['disk'],
    diskMegabytes: 32,
  },
  () => ({ machine: LOCAL_SHELL, pids: () => Promise.resolve([]), tail: () => [] }),
);
await disks.create('n1');
await disks.freeze('n1');
process.stdout.write(`${disks.dataDir('n1')}\n`);
