import { Minimap } from '@seaworthy/porcupine/page';
import type { MinimapContent } from '@seaworthy/porcupine/page';
import type { Context } from './context.ts';
import { gutter, padRight } from './lanes.ts';
import { faultColour } from './fault-class.ts';

/** The opacity with which faults shade the strip. */
const SHADE = 0.13;

/** The whole run in a strip. */
export function makeMinimap(context: Context): Minimap {
  const minimap = new Minimap(context.view, gutter, padRight, () => contentOf(context));
  for (const what of ['theme', 'filter'] as const) context.on(what, () => minimap.redraw());
  return minimap;
}

function contentOf({ theme, model, violationMarks: alarms, selection }: Context): MinimapContent {
  return {
    theme,
    bands: model.faults.map((fault) => ({
      from: fault.from,
      to: fault.to ?? model.duration,
      colour: faultColour(theme, fault),
      alpha: SHADE,
    })),
    alarms: alarms.map(({ at }) => at),
    count: model.count,
    mask: selection.mask,
    outcome: model.outcome,
    begin: (number) => model.start[number]!,
  };
}
