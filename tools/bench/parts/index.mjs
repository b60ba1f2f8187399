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
 * What the targets need beside loads. A part gets a directory of its own and returns rows; its caller ends the processes
 * that it leaves. One that `isOnRequest` takes so long that it runs only where `--only` names it, or with `--short`.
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
