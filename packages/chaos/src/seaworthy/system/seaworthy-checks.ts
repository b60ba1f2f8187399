import type { SystemChecks } from '../../runner/run/storing/check-and-report.ts';
import { orderedKeysChecker } from '../ordered-keys/run-checker.ts';
import { checkRaftLogs } from './raft-log/invariants.ts';

/** What is checked in a run of Seaworthy besides its workload, both at its end and by `analyze`. */
export const SEAWORTHY_CHECKS: SystemChecks = { checkLogs: checkRaftLogs, runCheckers: [orderedKeysChecker] };
