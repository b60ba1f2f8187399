import { doubling, Histogram } from '@seaworthy/replica/internal';

import { GrpcMeter } from './grpc-meter.ts';
import { PeerMeter } from './peer-meter.ts';

const SYNC_BOUNDS = doubling(0.001, 14);

/**
 * The measurements that must be recorded when an event happens, because they cannot be derived from the server's state
 * at the time of a scrape.
 */
export class Meters {
  readonly grpc = new GrpcMeter();
  readonly peers = new PeerMeter();
  readonly syncs = { log: new Histogram(SYNC_BOUNDS), snapshot: new Histogram(SYNC_BOUNDS) };
}
