// Former public names. Each stays as an alias, so that code written against an earlier release still compiles.
import type { LinkTraffic, ProcessStatus, WipeResult } from './runner/environment/environment.ts';
import type { WatchEvent, WatchRevision } from './runner/history/keys.ts';
import type { AnalyzeOptions } from './runner/run/storing/analyze.ts';
import type { RunRequirements } from './runner/verdict/efficacy.ts';
import type { FinalState, LeaderTerm } from './runner/verdict/results.ts';
import type { KeysCheckInput } from './seaworthy/ordered-keys/checker/check-keys.ts';
import type { StoredFailure } from './seaworthy/simulation/failure-folder.ts';
import type { FailureReport } from './seaworthy/simulation/run-seeds.ts';
import type { ShrinkResult } from './seaworthy/simulation/shrink.ts';
import type { SeedNote } from './seaworthy/simulation/tally.ts';
import type { RunCheckInput } from './seaworthy/system/check-run.ts';
import type { Fault as SimulatedFault } from './simulator/engine/plan.ts';
import type { GivenChecker } from './simulator/engine/world/world.ts';

/** @deprecated Use {@link LinkTraffic}. */
export type Carried = LinkTraffic;

/** @deprecated Use {@link RunRequirements}. */
export type Demands = RunRequirements;

/** @deprecated Use {@link WipeResult}. */
export type Emptied = WipeResult;

/** @deprecated Use {@link FinalState}. */
export type Ending = FinalState;

/** @deprecated Use {@link ProcessStatus}. */
export type Fate = ProcessStatus;

/** @deprecated Use {@link SimulatedFault}. */
export type Fault = SimulatedFault;

/** @deprecated Use {@link AnalyzeOptions}. */
export type JudgeOptions = AnalyzeOptions;

/** @deprecated Use {@link StoredFailure}. */
export type KeptFailure = StoredFailure;

/** @deprecated Use {@link KeysCheckInput}. */
export type KeysMaterial = KeysCheckInput;

/** @deprecated Use {@link LeaderTerm}. */
export type Reign = LeaderTerm;

/** @deprecated Use {@link SeedNote}. */
export type Remark = SeedNote;

/** @deprecated Use {@link RunCheckInput}. */
export type RunMaterial = RunCheckInput;

/** @deprecated Use {@link ShrinkResult}. */
export type Shrunk = ShrinkResult;

/** @deprecated Use {@link WatchEvent}. */
export type ToldChange = WatchEvent;

/** @deprecated Use {@link FailureReport}. */
export type ToldFailure = FailureReport;

/** @deprecated Use {@link WatchRevision}. */
export type ToldRevision = WatchRevision;

/** @deprecated Use `InvariantChecker`. */
export type Watch = GivenChecker;

export {
  /** @deprecated Use `SafetyChecker`. */
  SafetyChecker as SafetyWatch,
} from './simulator/engine/safety/safety-checker.ts';
