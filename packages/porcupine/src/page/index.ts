/**
 * Building blocks for pages that draw histories of operations: a zoomable, navigable timeline on a canvas, an overview
 * of the timeline, pictures of a few intervals and of cycles, and the controls around them. They run in browsers, and
 * their styles are in `base.css` and `transactions.css`. They are exported only for the pages of the other Seaworthy
 * packages.
 *
 * @internal
 * @packageDocumentation
 */
export { fitText, prepare, ticks } from './canvas.ts';
export { Cells, cellColours } from './cells.ts';
export { fade, faultClass, faultClasses, readableOn } from './colours.ts';
export type { FaultClass } from './colours.ts';
export { chips, searchBox, select, walkButtons } from './controls.ts';
export type { Chips } from './controls.ts';
export { factsOf } from './description.ts';
export type { Description } from './description.ts';
export { disclosure, listOthers } from './disclosure.ts';
export { button, h, section, svg } from './dom.ts';
export { drawEdges } from './draw-edges.ts';
export { makeExample } from './example.ts';
export type { EdgeType, Example } from './example.ts';
export { drawExample } from './example-picture.ts';
export type { ExampleLinks } from './example-picture.ts';
export { callout, drawChoice, outline, toSpan, toX } from './frame.ts';
export type { Box, PlotFrame } from './frame.ts';
export { clip, count, digits, duration, key, moment, plural, visible } from './format.ts';
export { drawIntervals } from './interval-picture.ts';
export type { Interval, IntervalBand, IntervalMoment } from './interval-picture.ts';
export { attachKeys, keyTable, stepKeys, viewKeys } from './keyboard.ts';
export type { KeyHelp } from './keyboard.ts';
export { drawLevels, levelFacts } from './level-table.ts';
export { LOGO_PATH, masthead } from './masthead.ts';
export { Minimap } from './minimap.ts';
export type { MinimapContent } from './minimap.ts';
export { OperationPane } from './operation-pane.ts';
export type { Spot } from './operation-pane.ts';
export { Pane } from './pane.ts';
export type { Point, Shown } from './pane.ts';
export { attachPointer } from './pointer.ts';
export { lowerBound } from './search.ts';
export { describeStep, MOST_STEPS, withRest } from './steps.ts';
export type { TransactionStep } from './steps.ts';
export { onThemeChange, readBaseTheme, reducedMotion, styleReader } from './theme.ts';
export type { BaseTheme, StyleReader } from './theme.ts';
export { verdictBadge } from './verdict.ts';
export { glide, land, View } from './view.ts';
export type { Span } from './view.ts';
