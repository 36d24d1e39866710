/** `quorate promote` fences a source with a CORRUPT alarm for a made-up member whose id starts so. */
export const FENCE_START = 'fe'
