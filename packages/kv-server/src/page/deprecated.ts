// Names that were released and have since been replaced. They keep working.
import { requestJson } from './api.ts';
import { summaryOf, type ClusterSummary } from './headline.ts';
import type { NodeSample } from './recording.ts';

/** @deprecated Use {@link NodeSample}. */
export type Sighting = NodeSample;

/** @deprecated Use {@link ClusterSummary}. */
export type Standing = ClusterSummary;

/** @deprecated Use {@link requestJson}. */
export const ask: typeof requestJson = requestJson;

/** @deprecated Use {@link summaryOf}. */
export const standingOf: typeof summaryOf = summaryOf;
