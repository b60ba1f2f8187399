import { startGrpcFloor } from '../clusters/floor.mjs';
import { startOther, startWithEtcdApi } from '../clusters/seaworthy.mjs';
import { measureGroup } from '../measure-group.mjs';
import { GROUPS } from '../shapes.mjs';

/**
 * The puts that warm up a cluster leave the code for other calls cold, so each load needs at least this much warm-up of
 * its own.
 */
const MIN_WARM_UP_SECONDS = 2;
/** The loads that are also measured on the floor, a bare gRPC server that sends a constant answer to each call. */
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
 * Measures the loads with these names, by sending the same gRPC calls to Seaworthy's leader, to etcd's leader, and to
 * the floor. If `options.against` names another checkout of Seaworthy, the servers of that checkout replace both etcd
 * and the floor.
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
