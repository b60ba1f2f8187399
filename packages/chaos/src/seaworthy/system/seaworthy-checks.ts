import type { SystemChecks } from '../../runner/run/storing/check-and-report.ts';
import { orderedKeysChecker } from '../ordered-keys/run-checker.ts';
import { checkRaftLogs } from './raft-log/invariants.ts';

/**
 * The checks that a Seaworthy run gets in addition to those of its workload. They run at the end of the run, and again
 * in `analyze`.
 */
export const SEAWORTHY_CHECKS: SystemChecks = { checkLogs: checkRaftLogs, runCheckers: [orderedKeysChecker] };
