/** Source of randomness: seeded in the simulator, otherwise from the operating system. */
export interface Random {
  /** Returns a number in [0, 1), for jitter and random choices. */
  next(): number
  /** Returns unpredictable bytes, for nonces and request ids. */
  bytes(length: number): Uint8Array
}
