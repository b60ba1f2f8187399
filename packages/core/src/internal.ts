/**
 * What this package shares with the other packages of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { keptBytes, owned } from './owned-bytes.ts';
export {
  configuration,
  decodeConfiguration,
  encodeConfiguration,
  whyNoConfiguration,
} from './raft/configuration.ts';
export { stillLost } from './raft/lost-entries.ts';
export { TermRuns } from './raft/term-runs.ts';
export { isNodeId, isSnapshotId } from './raft/types.ts';
export { redactedJson, redactUrl } from './system/redact-url.ts';
export { SeededRandom } from './system/seeded-random.ts';
export { type OptionNames, whyUnknownOption } from './system/unknown-options.ts';
export { warningListener } from './system/warnings.ts';
