/**
 * The timeouts that `zab start`, `zab init` and the container image write to zoo.cfg. A follower abandons a silent
 * leader after 1.5 s, and a leader waits 5 s for a follower. The other values equal ZooKeeper's sample configuration,
 * with its tick of 2 s.
 */
export const GENERATED_TIMING = {
  tickTime: 500,
  initLimit: 40,
  syncLimit: 3,
  leaderSyncLimit: 10,
  minSessionTimeout: 4000,
  maxSessionTimeout: 40_000,
} as const
