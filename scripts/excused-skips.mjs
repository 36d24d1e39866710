/**
 * The only reasons for which CI may skip a test. Each is something that a machine may lack, and
 * that no package provides.
 */
export const EXCUSED_SKIPS = ['this machine has no IPv6', 'this machine allows no new cgroup']
