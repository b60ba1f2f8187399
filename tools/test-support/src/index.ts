export { freeBasePort, freePort, freePorts } from './free-ports.ts';
export { codeSpans, ManualPage } from './manual.ts';
export { liveBytes, useUpSlab } from './live-bytes.ts';
export { commandArgs, IS_BUILT, moduleOf, NODE_FLAGS, programArgs } from './program-args.ts';
export { fullSweep, isFullSweep, share, shareOf, sweepStep } from './sweep.ts';
export { TestProcess } from './test-process.ts';
export { until } from './until.ts';
export { withDeadline } from './with-deadline.ts';
