import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { ago } from '../format.ts';
import { close, isFile, lostForMs, shown } from '../state.ts';
import { button, notice } from '../ui/index.ts';
import type { View } from '../view.ts';
import { fileProblem } from './choose-recording.ts';

/** The notices that are shown in every view. */
export function notices(current: View): readonly (VNode | null)[] {
  const lostMs = isFile.value && current.hasTimeline === true ? null : lostForMs.value;
  return [
    lostMs === null ? null : lost(lostMs),
    fileProblem.value === null
      ? null
      : notice(
          fileProblem.value.tone,
          visible(fileProblem.value.text),
          button('Dismiss', () => (fileProblem.value = null)),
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
  const others = [...((isFile.value ? null : shown.value.recording.latest)?.nodes.values() ?? [])].flatMap(
    ({ look }) => look?.status.leaderUrl ?? [],
  );
  return notice(
    'bad',
    `This server has not answered for ${ago(lostMs)}. The state of the cluster is unknown until it does. `,
    ...[...new Set(others)]
      .filter((url) => url !== location.origin)
      .flatMap((url) => [h('a', { href: `${url}${location.hash}` }, `Open ${visible(url)}`), ' ']),
  );
}
