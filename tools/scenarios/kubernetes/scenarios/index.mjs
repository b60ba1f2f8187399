import { accessLater, backupAndRestore, rootUser } from './first-start.mjs';
import { deleteAllPods, deleteLeader, deleteVolume, loseMajority } from './losses.mjs';
import { manifest, releasedManifest } from './manifest.mjs';
import { moveFromEtcd } from './move-from-etcd.mjs';
import { scale } from './scale.mjs';
import { tls } from './tls.mjs';
import { hungPod, rollingUpdate } from './updates.mjs';

/**
 * A scenario is `{ name, promises?, skip?(), run(release) }`; see runner/release.mjs and runner/judge.mjs. The move
 * from etcd comes first, so that Kubernetes keeps its own state in Seaworthy during all other scenarios.
 */
export const SCENARIOS = [
  moveFromEtcd,
  deleteLeader,
  deleteVolume,
  deleteAllPods,
  scale,
  loseMajority,
  rollingUpdate,
  hungPod,
  tls,
  rootUser,
  accessLater,
  backupAndRestore,
  manifest,
  releasedManifest,
];
