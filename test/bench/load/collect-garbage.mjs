/**
 * Preloaded into nodes and watchers: collects all garbage on SIGUSR2, so that the size of the heap shows the memory in use. With
 * `HEAP_FOLDER`, it writes that size and that of the compiled code to a file there, named by the pid.
 * Plain JavaScript, because they run from the build.
 */
import { writeFileSync } from 'node:fs'
import { getHeapCodeStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc')

process.on('SIGUSR2', () => {
  collect()
  const { HEAP_FOLDER: folder } = process.env
  if (folder === undefined) return
  const { used_heap_size: all } = getHeapStatistics()
  const { code_and_metadata_size: native, bytecode_and_metadata_size: bytecode } = getHeapCodeStatistics()
  writeFileSync(`${folder}/${process.pid}`, `${all} ${native + bytecode}`)
})
