/**
 * The live page of a cluster, for packages that extend it. For browsers.
 *
 * @internal
 * @packageDocumentation
 */
export { requestJson, messageOf } from './api.ts';
export type { Command } from './frame/commands.ts';
export { h } from './element.ts';
export { fieldsOf } from './fields.ts';
export { timeOfDay } from './format.ts';
export { isSilent, summaryOf, type ClusterSummary } from './headline.ts';
export { clusterCard } from './cluster/cluster-card.ts';
export { logsCard } from './cluster/logs-card.ts';
export { eventsCard } from './overview/events-card.ts';
export { nowView } from './overview/overview-view.ts';
export type { Frame, NodeSample } from './recording.ts';
export { startPage, type Panes } from './frame/start-page.ts';
export { hrefOf, navigate, route, view, type Route } from './router.ts';
export { isFile, moment, shown } from './state.ts';
export * from './ui/index.ts';
export type { View } from './view.ts';
