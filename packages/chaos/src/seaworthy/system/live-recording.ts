import type { Environment } from '../../runner/environment/environment.ts';
import { displayText } from '../../runner/history/display-text.ts';
import { fileSink, type Recorder } from '../../runner/history/recorder.ts';
import type { RunFolder } from '../../runner/run/storing/run-folder.ts';
import { createLiveFeed } from './live-feed.ts';

/** A longer recording would be of no use to a browser. */
const MAX_CHARACTERS = 64 * 1_048_576;

/** Records the feed of the live page, including the faults. Returns the function that ends the recording. */
export function recordLiveFeed(
  environment: Environment,
  recorder: Recorder,
  folder: RunFolder,
): () => Promise<void> {
  if (environment.system.look === undefined) return () => Promise.resolve();
  const sink = fileSink(folder.file('live'));
  const end = new AbortController();
  const feed = createLiveFeed(environment, end.signal);
  let characters = 0;
  const leave = feed.join({
    send: (lines) => {
      characters += lines.length;
      if (lines !== '' && characters < MAX_CHARACTERS) sink.write(lines.trimEnd());
    },
    end: () => leave(),
  });
  const forget = recorder.subscribe(({ process, value }) => {
    if (process === 'nemesis') feed.note(displayText(value.description));
  });
  return async () => {
    forget();
    end.abort();
    leave();
    await sink.end();
  };
}
