/**
 * Maximum operations per group. LevelDB's binding copies a batch on the event loop, and all callers resume in the same
 * iteration, so larger groups block the loop for longer. Measured with 1,000 concurrent callers on two cores: 55,000
 * durable writes per second with 250, 61,000 with 500, 66,000 with 2,000. The 99th percentile of the event loop delay
 * was 10, 16 and 21 ms.
 */
export const GROUP_OPS_MAX = 500

/** Maximum bytes per group. A single batch above either limit is written alone. */
export const GROUP_BYTES_MAX = 4 * 1024 * 1024

/**
 * Maximum bytes waiting to be written. Further writes fail with `unavailable` and are counted in
 * `dropped_total{queue="store",reason="full"}`, so that a slow disk causes backpressure instead of exhausting memory.
 */
export const QUEUE_BYTES_MAX = 64 * 1024 * 1024

/** Bytes added per operation and per batch, so that the limit also applies to empty ones. */
export const OVERHEAD_BYTES = 128

/**
 * Pairs and bytes fetched at a time during a scan. Smaller values need less memory and block the event loop for less
 * time.
 */
export const SCAN_CHUNK_PAIRS = 500
export const SCAN_CHUNK_BYTES = 256 * 1024
