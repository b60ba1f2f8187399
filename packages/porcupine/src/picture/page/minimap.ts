import { Minimap } from '../../page/index.ts';
import type { MinimapContent } from '../../page/index.ts';
import { colourOf } from './annotations.ts';
import type { Context } from './context.ts';
import { gutter, padRight } from './layout.ts';

/** The opacity with which faults shade the strip. Other annotations only mark the edge of the strip. */
const FAULT = 0.13;

export function makeMinimap(context: Context): Minimap {
  const minimap = new Minimap(context.view, gutter, padRight, () => contentOf(context));
  for (const what of ['theme', 'filter'] as const) context.on(what, () => minimap.redraw());
  return minimap;
}

function contentOf({ theme, model, selection, filter, annotations, axis }: Context): MinimapContent {
  const { partitions } = model.data;
  return {
    theme,
    bands: annotations
      .filter(({ data, from, to }) => from !== to && data.process === null)
      .map((annotation) => ({
        from: annotation.from,
        to: annotation.to,
        colour: colourOf(theme, annotation),
        alpha: annotation.data.kind === 'fault' ? FAULT : 0,
      })),
    alarms: [
      ...model.violations.map((partition) => axis.finish(partitions[partition]!.violation!.culprit)),
      ...model.examples
        .filter(({ isForbidden, core }) => isForbidden && core.length > 0)
        .map(({ core }) => axis.begin(Math.max(...core))),
    ],
    count: model.count,
    // While an anomaly is highlighted, count all transactions. The few transactions of the anomaly would leave the
    // strip nearly empty.
    mask: filter.example === undefined || filter.alone ? selection.mask : new Uint8Array(model.count).fill(1),
    outcome: model.outcome,
    begin: (number) => axis.begin(number),
  };
}
