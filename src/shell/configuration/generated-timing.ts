/**
 * The timeouts that `zab start`, `zab init` and the container image write to zoo.cfg. A follower abandons a silent
 * leader after 1.5 s. The other values equal ZooKeeper's sample configuration, with its tick of 2 s.
 */
export const GENERATED_TIMING = {
  tickTime: 500,
  initLimit: 40,
  syncLimit: 3,
  minSessionTimeout: 4000,
  maxSessionTimeout: 40_000,
} as const
