/** A Fastify server with one route that returns fixed bytes: the upper bound for a look-up. */
import Fastify from 'fastify'

export type BareCommand = { readonly type: 'start'; readonly text: string } | { readonly type: 'look' }

let before = process.cpuUsage()

const run = async (command: BareCommand): Promise<object> => {
  if (command.type === 'look') {
    const { user, system } = process.cpuUsage(before)
    before = process.cpuUsage()
    return { cpuMs: (user + system) / 1_000 }
  }
  const app = Fastify()
  app.get('/v1/entities/:id', (_request, reply) => reply.type('application/json; charset=utf-8').send(command.text))
  return { url: await app.listen({ host: '127.0.0.1', port: 0 }) }
}

process.on('message', (command: BareCommand) => {
  void run(command).then((answer) => process.send?.({ answer }))
})
