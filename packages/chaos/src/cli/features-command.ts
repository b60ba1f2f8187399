import { randomInt } from 'node:crypto';

import { temporaryFolder } from '../runner/environment/process/cleanup/temporary-folder.ts';
import { EXIT } from '../runner/run/exit-codes.ts';
import { listenForInterrupts } from '../runner/run/interrupt.ts';
import { runFeatures } from '../seaworthy/features/run-features.ts';

export interface FeaturesFlags {
  readonly seed?: number;
}

/**
 * Starts a cluster, and tests locks, leases and watches while the cluster is restored and recovered. Returns the exit
 * code.
 */
export async function featuresCommand(flags: FeaturesFlags, print: (text: string) => void): Promise<number> {
  const { seed = randomInt(0, 2 ** 32) } = flags;
  const folder = await temporaryFolder('seaworthy-features-');
  const interrupt = listenForInterrupts(print);
  let isValid = false;
  try {
    print(
      `Seed ${seed}; native and etcd clients behind a balancer, with access control, for about a minute.`,
    );
    const { violation, exercised } = await runFeatures({
      seed,
      directory: folder.path,
      signal: interrupt.signal,
      onEvent: print,
    });
    if (violation !== null) {
      print(
        `INVALID: ${violation.property}, after ${(violation.atMs / 1_000).toFixed(1)} s: ${violation.message}`,
      );
      return EXIT.invalid;
    }
    const { operations, etcdOperations, rebuilds, losses } = exercised;
    const done = `${operations} operations (${etcdOperations} through etcd's API), ${rebuilds} new clusters, ${losses} leases and locks lost`;
    isValid = etcdOperations > 0 && operations > etcdOperations && losses > 0;
    print(isValid ? `VALID: ${done}` : `UNKNOWN: too little happened: ${done}`);
    return isValid ? EXIT.valid : EXIT.unknown;
  } finally {
    interrupt.dispose();
    if (isValid) await folder.remove();
    else print(`The trace of the clients and the logs of the servers are in ${folder.keep()}`);
  }
}
