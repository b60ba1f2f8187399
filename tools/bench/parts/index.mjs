import { measureAged } from './aged.mjs';
import { measureCheckPerf } from './check-perf.mjs';
import { measureCold, measureSteady } from './cold.mjs';
import { measureCommands } from './commands.mjs';
import { measureEtcdApi } from './etcd-api.mjs';
import { measureIdle } from './idle.mjs';
import { measureJoin } from './join.mjs';
import { measureQuiet } from './quiet.mjs';
import { measureReplica } from './replica.mjs';
import { measureStart } from './start.mjs';
import { measureWatchers } from './watchers.mjs';

/**
 * The measurements that the targets need in addition to the loads. Each part gets its own directory and returns rows.
 * The caller stops any processes that the part leaves running. A part with `isOnRequest` takes so long that it runs
 * only if `--only` names it, or with `--short`.
 */
export const PARTS = [
  { name: 'start', measure: measureStart },
  { name: 'commands', measure: measureCommands },
  { name: 'idle', measure: measureIdle },
  { name: 'cold', measure: measureCold },
  { name: 'steady', isOnRequest: true, measure: measureSteady },
  { name: 'quiet', isOnRequest: true, measure: measureQuiet },
  { name: 'aged', isOnRequest: true, measure: measureAged },
  { name: 'watchers', measure: measureWatchers },
  { name: 'etcd-api', needs: 'etcd', measure: measureEtcdApi },
  { name: 'etcdctl', needs: 'etcdctl', measure: measureCheckPerf },
  { name: 'join', measure: measureJoin },
  { name: 'replica', measure: measureReplica },
];
