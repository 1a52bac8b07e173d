import { busyPorts } from '../../../packages/cli/src/dev/ports.ts'

/** Returns the first of `count` consecutive free ports. Linux uses ports from 32 768 on for outgoing connections. */
export const freePortRange = async (count: number): Promise<number> => {
  for (;;) {
    const first = 12_000 + Math.floor(Math.random() * 20_000)
    if ((await busyPorts(Array.from({ length: count }, (_, index) => first + index))).length === 0) return first
  }
}
