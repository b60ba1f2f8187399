/**
 * The live page of a cluster, for packages that extend it. For browsers.
 *
 * @internal
 * @packageDocumentation
 */
export { requestJson, messageOf } from './api.ts';
export type { Command } from './commands.ts';
export { h } from './element.ts';
export { fieldsOf } from './fields.ts';
export { timeOfDay } from './format.ts';
export { isSilent, summaryOf, type ClusterSummary } from './headline.ts';
export { nowView } from './now-view.ts';
export type { Frame, NodeSample } from './recording.ts';
export { startPage, type Panes } from './start-page.ts';
export { shown, view } from './state.ts';

export * from './deprecated.ts';
