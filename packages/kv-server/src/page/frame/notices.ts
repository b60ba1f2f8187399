import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { ago } from '../format.ts';
import { close, isFile, lostSince, shown } from '../state.ts';
import { button, notice } from '../ui/index.ts';
import type { View } from '../view.ts';
import { fileError } from './choose-recording.ts';

/** An interruption of the feed is reported only after this long, because the server may merely be slow. */
const LOST_MS = 2_000;

/** How long the feed has been interrupted, or null if there is no interruption to report. */
export function lostForMs(): number | null {
  const lostMs = lostSince.value === null ? 0 : Date.now() - lostSince.value;
  return lostMs > LOST_MS ? lostMs : null;
}

/** The notices that are shown in every view. */
export function notices(current: View): readonly (VNode | null)[] {
  const lostMs = lostForMs();
  return [
    lostMs === null ? null : lost(lostMs),
    fileError.value === null
      ? null
      : notice(
          'bad',
          visible(fileError.value),
          button('Dismiss', () => (fileError.value = null)),
        ),
    isFile.value && current.hasTimeline !== true
      ? notice(
          'warn',
          'A recording is open, but this view reads and changes the live cluster.',
          button('Close file', close),
        )
      : null,
  ];
}

/** Warns that the feed is interrupted, so that stale data is not mistaken for current data. */
function lost(lostMs: number): VNode {
  const others = [...(shown.value.frame?.nodes.values() ?? [])].flatMap(
    ({ look }) => look?.status.leaderUrl ?? [],
  );
  return notice(
    'bad',
    `This server has not answered for ${ago(lostMs)}. The page is out of date, and retries every second. `,
    ...[...new Set(others)]
      .filter((url) => url !== location.origin)
      .map((url) => h('a', { href: `${url}${location.hash}` }, `Open ${visible(url)}`)),
  );
}
