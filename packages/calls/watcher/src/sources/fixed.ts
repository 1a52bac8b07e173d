import type { Source, Target } from '../target.ts'

/** A source whose targets never change: the list of a program. */
export const fixedSource = (name: string, targets: readonly Target[]): Source => ({
  name,
  follow: async (listener) => listener.want(targets),
})
