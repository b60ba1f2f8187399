import { inDirectory } from '@seaworthy/test-support/servers';

import { findEtcd } from './clusters/etcd.mjs';
import { describeMachine, machineLine } from './machine.mjs';

/** As {@link inDirectory}, and says first what machine this is, and which etcd: the one named, or the installed one. */
export function withWorkplace(parent, measure, programs = {}) {
  return inDirectory(parent, async (directory) => {
    const machine = describeMachine(directory);
    const etcd = await findEtcd(programs.etcd);
    console.log(machineLine(machine));
    console.log(etcd?.label ?? 'etcd is skipped: it is not installed (apt-get install etcd-server)');
    return await measure({ directory, machine, etcd });
  });
}
