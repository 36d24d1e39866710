/**
 * The variables with which deploy/archive/quorate starts a server. Without them, the server starts
 * a second time to set them, which adds half to the CPU time of a start.
 */

const ALLOCATOR = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: '2097152',
  MALLOC_TRIM_THRESHOLD_: '8388608',
}

export const LAUNCHER_SETTINGS = {
  ...ALLOCATOR,
  _QUORATE_PRESETS: Object.keys(ALLOCATOR).join(' '),
  NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --max-old-space-size=1048576`.trim(),
}
