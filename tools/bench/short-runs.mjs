/** The arguments that make each benchmark finish quickly. Such a run is too short to measure anything. */
export const SHORT_RUNS = {
  archive: '--short',
  bundle: '',
  check: '--short --against ..',
  checker: '--rounds 1 --transactions 20000',
  cluster: '--short',
  core: '',
  'etcd-api': '--short --only transactions',
  http2: '--short',
  profile: '--seconds 0.5',
  results: '--keys 2000 --rounds 1',
  run: '--nodes 3 --time-limit 12s --nemesis kill',
  // Both stores have the same size, because this benchmark fails if the second store is much slower.
  scaling: '--keys 1000,1000 --leases 5,5 --watches 5,5 --users 5,5 --jobs 0.01,0.01',
  security: '--rounds 1 --seconds 0.2',
  sites: '--short',
  size: '--keys 2000',
  storage: '',
  watches: '--seconds 0.2 --rate 1000',
};
