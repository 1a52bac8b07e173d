/** The tool of the reference server that runs only as a task. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { RollcallClient } from '@rollcall/client'
import { company } from '../../packages/calls/calls/test/nodes/support/company.ts'
import { npmPackage } from './support/npm-package.ts'

const TOOL = 'payments/everything:simulate-research-query'

test("R14b: server-everything's task runs for a model, and a program holds and cancels it", async (t) => {
  const found = await npmPackage('@modelcontextprotocol/server-everything@2026.8.31')
  if ('missing' in found) return t.skip(found.missing)
  const { a, b, support, watch, callable, editor } = await company()
  const program = join(found.modules, '@modelcontextprotocol/server-everything/dist/index.js')
  await watch([{ name: 'everything', command: process.execPath, args: [program], callable: true }])
  await callable(TOOL)
  const clientAt = ({ url }) => new RollcallClient({ registries: [url], token: support })
  const byModel = (await editor(support)).text(TOOL, { topic: 'milk', ambiguous: true })
  const unwanted = await clientAt(b).startTask(TOOL, { topic: 'coffee' })
  assert.equal(await unwanted.cancel(), 'canceled')
  const { id } = await clientAt(b).startTask(TOOL, { topic: 'tea' })
  const { text } = await clientAt(a).task(TOOL, id).result()
  assert.match(text, /Research Report: tea/)
  assert.match(await byModel, /Research Report: milk/)
  await assert.rejects(clientAt(a).task(TOOL, unwanted.id).result(), { message: /^the task was canceled/ })
})
