// Lists products with a tool, and has an agent write a report on them. Nodes may stop meanwhile.
import { createInterface } from 'node:readline/promises'
import { RollcallClient } from 'rollcall/client'

// One URL, or several with commas.
const { ROLLCALL_REGISTRY_URL: nodes = '', ROLLCALL_TOKEN: token = '' } = process.env
const rc = new RollcallClient({ registries: [nodes], token })

const [tool] = await rc.findTools('list all products')
if (tool === undefined || tool.weak) throw new Error('no tool lists products')
const products = await rc.call(tool.id, {})

const task = await rc.startTask('payments/researcher', `Write a report on ${products.text}`)
for await (const event of task.events()) {
  if (event.type === 'chunk') process.stdout.write(event.text)
  if (event.type === 'question') {
    using terminal = createInterface(process.stdin, process.stdout)
    await task.answer(await terminal.question(`\n${event.text} `))
  }
}

const report = await task.result()
console.log(`\nResult: ${report.text}`)
