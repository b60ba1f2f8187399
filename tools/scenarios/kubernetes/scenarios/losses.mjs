import { waitFor } from '../runner/wait.mjs';

/** A deleted volume claim remains until its pod is gone, so this does not wait. */
const deleteClaims = (release, pods) =>
  release.kubectl('delete', 'pvc', ...pods.map((pod) => `data-${pod}`), '--wait=false');

export const deleteLeader = {
  name: 'delete-leader',
  promises: ['available', 'noFailedRequest'],
  async run(release) {
    await release.install();
    await release.startWriter();
    await release.kubectl('delete', 'pod', await release.leader());
    await release.untilHealthy();
  },
};

export const deleteVolume = {
  name: 'delete-volume',
  promises: ['available'],
  async run(release) {
    await release.install();
    await release.startWriter();
    const leader = await release.leader();
    const { id } = (await release.members()).find(({ name }) => name === leader);
    await deleteClaims(release, [leader]);
    await release.destroyPods([leader]);
    await waitFor('the member to be replaced', async () =>
      (await release.members()).every((member) => member.id !== id),
    );
    await release.untilHealthy();
  },
};

export const deleteAllPods = {
  name: 'delete-all-pods',
  async run(release) {
    await release.install();
    await release.startWriter();
    await release.kubectl('delete', 'pods', '--all');
    await release.untilHealthy();
  },
};

export const loseMajority = {
  name: 'lose-majority',
  async run(release) {
    await release.install({ replicas: 5 });
    await release.startWriter();
    const leader = await release.leader();
    const followers = (await release.pods())
      .map(({ metadata }) => metadata.name)
      .filter((name) => name !== leader);
    const lost = [leader, ...followers.slice(0, 2)];
    await deleteClaims(release, lost);
    await release.destroyPods(lost);

    const pod = await waitFor(
      'a survivor to name the latest log',
      async () => {
        const log = await release.shell(`kubectl logs ${followers.at(-1)} | grep 'lost their data'`);
        return [...log.matchAll(/The latest log is on ([\w-]+)/g)].at(-1)?.[1];
      },
      { intervalMs: 3000 },
    );
    await release.shell(`
      kubectl exec ${pod} -- seaworthy-server recover /data --yes --at-next-start
      kubectl delete pod ${pod}
      kubectl rollout status statefulset/seaworthy`);
    await release.untilHealthy();
  },
};
