/** The program of the process that runs the model. */
import { asModelError } from '../model-error.ts'
import type { Methods, Reply, Request } from './messages.ts'
import { loadModel } from './model.ts'
import { ToolVectors } from './tool-vectors.ts'
import { VectorFile } from './vector-file.ts'

const reply = (message: Reply): void => void process.send?.(message)
const warn = (warning: string): void => reply({ warning })

let tools: ToolVectors

const methods: Methods = {
  load: async (place) => {
    const model = await loadModel(place.runtime, place.folder)
    tools = new ToolVectors(model, new VectorFile(place, model.dimensions, warn), warn)
  },
  add: (list) => tools.add(list),
  remove: (hashes) => tools.remove(hashes),
  compare: (text) => tools.compare(text),
}

process.on('message', async ({ id, method, input }: Request) => {
  try {
    reply({ id, value: await methods[method](input as never) })
  } catch (error) {
    const { message, detail } = asModelError(error)
    reply({ message, detail })
  }
})
// Terminals and systemd signal all processes of a node. This one serves until the node has drained, and ends with it.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2']) process.on(signal, () => undefined)
process.on('disconnect', () => process.exit())
