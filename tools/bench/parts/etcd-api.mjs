import { startWithEtcdApi } from '../clusters/seaworthy.mjs';
import { measureGroup } from '../measure-group.mjs';
import { GROUPS } from '../shapes.mjs';

/** The puts that heat a cluster leave the code of other calls cold. */
const MIN_WARM_UP_SECONDS = 2;

/** The shapes with these names, as the same gRPC calls to the leaders of Seaworthy and of etcd. */
export function measureEtcdApi(options, names) {
  const shapes = GROUPS.flatMap((group) => group.shapes)
    .filter(({ name }) => names.includes(name))
    .map((shape) => ({ ...shape, name: `${shape.name}, by etcd's API` }));
  const warmupSeconds = Math.max(options.warmupSeconds, MIN_WARM_UP_SECONDS);
  return measureGroup([startWithEtcdApi, options.etcd.start], shapes, { ...options, warmupSeconds });
}
