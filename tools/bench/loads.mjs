import { startFloor } from './clusters/floor.mjs';
import { startOther, startSeaworthy } from './clusters/seaworthy.mjs';
import { measureGroup } from './measure-group.mjs';
import { GROUPS } from './shapes.mjs';

/**
 * Returns the groups, each reduced to the shapes that `isWanted` selects and the shapes whose figures those depend on.
 */
export function wantedGroups(isWanted) {
  return GROUPS.map(({ name, shapes }) => {
    const names = new Set(shapes.filter(isWanted).flatMap((shape) => [shape.name, shape.halfOf]));
    return { name, shapes: shapes.filter((shape) => names.has(shape.name)) };
  }).filter(({ shapes }) => shapes.length > 0);
}

/** Measures a group on all available systems. */
export function measureLoads({ shapes }, { stores = [], ...options }) {
  const { against, etcd } = options;
  if (against !== undefined) return measureGroup([startSeaworthy, startOther(against)], shapes, options);
  const hasFloor = shapes.some(({ without }) => !without.includes('floor'));
  const starters = [...(hasFloor ? [startFloor] : []), startSeaworthy, ...(etcd ? [etcd.start] : [])];
  const basicStores = shapes.some(({ sets }) => sets.includes('basic')) ? stores : [];
  return measureGroup(starters, shapes, { ...options, basicStores });
}
