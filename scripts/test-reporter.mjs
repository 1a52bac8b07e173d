/**
 * Reporter for `node:test` that sends each result to the parent process, as defined by `Report` in test-process.ts.
 */

import { existsSync, readFileSync } from 'node:fs'
import { inspect } from 'node:util'

const REASON_MAX = 400
const NODE_TOTALS = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/

/** Returns the reason of a failure on one line. It is repeated after the run, where a truncated log still shows it. */
function reasonOf({ cause, message }) {
  const text = [cause?.message ?? message, cause?.cause?.message ?? []].flat().join(': ').replace(/\s+/g, ' ')
  return text.length > REASON_MAX ? `${text.slice(0, REASON_MAX)}…` : text
}

/** Returns the CPU time of this process. On Linux, it includes the child processes that have ended. */
function cpuMs() {
  const { user, system } = process.cpuUsage()
  const stat = existsSync('/proc/self/stat') ? readFileSync('/proc/self/stat', 'utf8') : ''
  const [childUser = 0, childSystem = 0] = stat.slice(stat.lastIndexOf(')')).split(' ').slice(14, 16)
  return (user + system) / 1000 + (Number(childUser) + Number(childSystem)) * 10
}

/** Returns the report on a test. A suite has one only if it is skipped or fails itself, as with a failing hook. */
function reportOf({ name: title, skip, todo, details: { type, error } }) {
  const skipped = skip ?? todo
  if (skipped !== undefined) return { kind: 'skipped', title, reason: skipped === true ? 'no reason' : String(skipped) }
  if (type === 'suite' && (error === undefined || error.failureType === 'subtestsFailed')) return undefined
  if (error === undefined) return { kind: 'passed', title }
  return { kind: 'failed', title, reason: reasonOf(error), detail: inspect(error.cause ?? error) }
}

export default async function* report(events) {
  for await (const { type, data } of events) {
    if (type === 'test:diagnostic' && !NODE_TOTALS.test(data.message))
      process.send({ kind: 'note', text: data.message })
    if (type !== 'test:pass' && type !== 'test:fail') continue
    const result = reportOf(data)
    if (result !== undefined) process.send(result)
    if (data.nesting === 0)
      process.send({ kind: 'ended', title: data.name, cpuMs: cpuMs(), heapBytes: process.memoryUsage().heapUsed })
  }
  process.send({ kind: 'ended', title: '', cpuMs: cpuMs(), heapBytes: 0 })
  yield ''
}
