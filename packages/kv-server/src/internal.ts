/**
 * What this package shares with the other packages of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { LiveFeed } from './api/live/live-feed.ts';
export { livePage } from './api/live/live-page.ts';
export { LiveSockets } from './api/live/live-sockets.ts';
export { recoverBest } from './commands/recover/recover-best.ts';
export { writeSuccessor } from './commands/restore/write-successor.ts';
export { DEFAULT_SETTINGS, INITIAL_SETTINGS } from './machine/entries/settings.ts';
