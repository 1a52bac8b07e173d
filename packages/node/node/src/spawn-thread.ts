import { Worker, type WorkerOptions } from 'node:worker_threads'

/** Starts a worker thread from the file `name` beside the module `from`: the built file, or the source if `from` is source. */
export const spawnThread = (name: string, from: string, options: WorkerOptions = {}): Worker => {
  const isSource = from.endsWith('.ts')
  const execArgv = isSource ? ['--conditions=@rollcall/source'] : []
  return new Worker(new URL(`./${name}.${isSource ? 'ts' : 'js'}`, from), { ...options, execArgv })
}
