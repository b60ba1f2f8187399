export { freeBasePort, freePort, freePorts } from './free-ports.ts';
export { TestProcess } from './test-process.ts';
export { until } from './until.ts';
export { withDeadline } from './with-deadline.ts';
