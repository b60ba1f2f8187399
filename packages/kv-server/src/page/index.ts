/**
 * The live page of a cluster, for those who add something to it. For browsers.
 *
 * @packageDocumentation
 */
export { ask, messageOf } from './api.ts';
export type { Command } from './commands.ts';
export { h } from './element.ts';
export { fieldsOf } from './fields.ts';
export { timeOfDay } from './format.ts';
export { isSilent, standingOf, type Standing } from './headline.ts';
export { nowView } from './now-view.ts';
export type { Frame, Sighting } from './recording.ts';
export { startPage, type Panes } from './start-page.ts';
export { shown, view } from './state.ts';
