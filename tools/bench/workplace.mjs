import { inDirectory } from '@seaworthy/test-support/servers';

import { findEtcd } from './clusters/etcd.mjs';
import { describeMachine, machineLine } from './machine.mjs';

/**
 * Like {@link inDirectory}, but first prints a description of the machine and the version of etcd. It uses the etcd in
 * `programs`, or else the installed etcd.
 */
export function withWorkplace(parent, measure, programs = {}) {
  return inDirectory(parent, async (directory) => {
    const machine = describeMachine(directory);
    const etcd = await findEtcd(programs.etcd);
    console.log(machineLine(machine));
    console.log(etcd?.label ?? 'etcd is skipped: it is not installed (apt-get install etcd-server)');
    return await measure({ directory, machine, etcd });
  });
}
