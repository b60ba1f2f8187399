import { startGrpcFloor } from '../clusters/floor.mjs';
import { startOther, startWithEtcdApi } from '../clusters/seaworthy.mjs';
import { measureGroup } from '../measure-group.mjs';
import { GROUPS } from '../shapes.mjs';

/** The puts that heat a cluster leave the code of other calls cold. */
const MIN_WARM_UP_SECONDS = 2;
/** The loads that the floor has a constant answer for. */
const WITH_FLOOR = [
  'put 256 B, 1 in flight',
  'put 256 B, 64 in flight',
  'put 256 B, 1000 in flight',
  'linearizable get 256 B, 1 in flight',
  'linearizable get 256 B, 1000 in flight',
  'transactions of 3 operations',
];
export const ETCD_API_LOADS = [...WITH_FLOOR, 'renewals of a lease', 'ranges of 1,000 keys'];

/**
 * The shapes with these names, as the same gRPC calls to the leaders of Seaworthy and of etcd, and to the floor. With
 * `against`, the servers of that checkout take the place of both.
 */
export function measureEtcdApi(options, names = ETCD_API_LOADS) {
  const { against, etcd } = options;
  const shapes = GROUPS.flatMap((group) => group.shapes)
    .filter(({ name }) => names.includes(name))
    .map((shape) => ({
      ...shape,
      name: `${shape.name}, by etcd's API`,
      without: WITH_FLOOR.includes(shape.name) ? [] : ['floor'],
    }));
  const starters =
    against === undefined
      ? [startGrpcFloor, startWithEtcdApi, etcd.start]
      : [startWithEtcdApi, startOther(against, startWithEtcdApi)];
  const warmupSeconds = Math.max(options.warmupSeconds, MIN_WARM_UP_SECONDS);
  return measureGroup(starters, shapes, { ...options, warmupSeconds });
}
