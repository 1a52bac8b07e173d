/**
 * Preloaded into nodes and watchers: collects all garbage on SIGUSR2, so that the size of the heap shows the memory in use. With
 * `HEAP_FOLDER`, it writes that size to a file there, named by the pid. Plain JavaScript, because they run from the build.
 */
import { writeFileSync } from 'node:fs'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc')

process.on('SIGUSR2', () => {
  collect()
  const { HEAP_FOLDER: folder } = process.env
  if (folder !== undefined) writeFileSync(`${folder}/${process.pid}`, String(getHeapStatistics().used_heap_size))
})
