// @ts-check
// A site imitates the conditions under which people run a cluster. It wraps the function that starts a Seaworthy or
// etcd cluster. The site's limits apply only after the warm-up, when `afterHeat` is called. With the limits in force, a
// server would need minutes of requests until V8 had optimized its code.
import { readFileSync } from 'node:fs';

import { sum } from '@seaworthy/test-support';

import { CloudDisk, diskOf, findHierarchy } from './cloud-disk.mjs';
import { distantLink } from './distant-link.mjs';

const WRITES_PER_SECOND = 300;
export const ROUND_TRIP_MS = 30;

/**
 * @typedef {import('node:child_process').ChildProcess} ChildProcess
 *
 * @typedef {object} Cluster
 * @property {string} name
 * @property {readonly ChildProcess[]} processes
 * @property {readonly string[]} endpoints
 * @property {() => Promise<number>} leader the position of the node that leads.
 * @property {(position: number) => ChildProcess} restart
 * @property {() => Promise<void>} stop
 * @property {() => number} [diskWrites] the write requests so far, as the mean of the nodes.
 * @property {() => void} [afterHeat]
 *
 * @typedef {(port: number) => Promise<number>} Advertise
 * @typedef {(directory: string, options?: { advertise?: Advertise, advertiseClients?: Advertise }) => Promise<Cluster>} Start
 * @typedef {{ title: string, place: (start: Start) => Start }} Site
 */

/** @type {Record<string, Site>} */
export const SITES = {
  disk: { title: `A cloud disk: ${WRITES_PER_SECOND} writes a second for each node`, place: onCloudDisks },
  regions: { title: `Three regions: ${ROUND_TRIP_MS} ms for a round trip between nodes`, place: inRegions },
};

/** @type {Site['place']} */
function onCloudDisks(start) {
  return async (directory) => {
    const hierarchy = findHierarchy(readFileSync('/proc/mounts', 'utf8'));
    const device = diskOf(directory);
    const cluster = await start(directory);
    const disks = cluster.processes.map(() => new CloudDisk(hierarchy, device, WRITES_PER_SECOND));
    return {
      ...cluster,
      afterHeat: () => disks.forEach((disk, position) => disk.attach(cluster.processes[position]?.pid)),
      diskWrites: () => sum(disks.map(({ writes }) => writes)) / disks.length,
      restart(position) {
        const child = cluster.restart(position);
        disks[position]?.attach(child.pid);
        return child;
      },
      async stop() {
        await cluster.stop();
        for (const disk of disks) disk.remove();
      },
    };
  };
}

/** @type {Site['place']} */
export function inRegions(start) {
  return async (directory, options) => {
    /** @type {{ close: () => void }[]} */
    const links = [];
    let roundTripMs = 0;
    const cluster = await start(directory, {
      ...options,
      async advertise(port) {
        const link = await distantLink(port, () => roundTripMs);
        links.push(link);
        return link.port;
      },
    });
    return {
      ...cluster,
      afterHeat: () => void (roundTripMs = ROUND_TRIP_MS),
      async stop() {
        await cluster.stop();
        for (const link of links) link.close();
      },
    };
  };
}
