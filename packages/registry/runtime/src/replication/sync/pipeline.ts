/** Runs `work` on each job in order, two at a time: one request is under way while the next is prepared. Stops at the first failure. */
export const pipeline = async <T>(jobs: Iterator<T>, work: (job: T) => Promise<unknown>): Promise<void> => {
  let failed = false
  const worker = async (): Promise<void> => {
    try {
      for (let job = jobs.next(); job.done !== true && !failed; job = jobs.next()) await work(job.value)
    } catch (error) {
      failed = true
      throw error
    }
  }
  await allDone([worker(), worker()])
}

/** Waits for all promises, also if one rejects, and then rethrows the first failure. Nothing continues in the background. */
export const allDone = async (works: readonly Promise<void>[]): Promise<void> => {
  for (const result of await Promise.allSettled(works)) if (result.status === 'rejected') throw result.reason
}
