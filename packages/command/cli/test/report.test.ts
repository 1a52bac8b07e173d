import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RollcallError } from '@rollcall/client'
import { ERRORS, type ErrorCode } from '@rollcall/protocol'
import { UsageError } from '@rollcall/terminal'
import { reportOf, reportText } from '../src/program/report.ts'

test('every error code has its exit code, and is reported with remedy and request id', () => {
  for (const code of Object.keys(ERRORS) as ErrorCode[]) {
    const report = reportOf(new RollcallError(code, 'It did not work', { requestId: 'r-1', registry: 'http://a' }))
    assert.ok(!('isPrinted' in report))
    assert.equal(report.exit, ERRORS[code].exit)
    assert.equal(
      reportText(report),
      `rollcall: ${code}: It did not work. ${ERRORS[code].remedy} (request r-1 at http://a)`,
    )
  }
})

test('a usage error exits with 2, any other error with 1', () => {
  assert.equal(reportOf(new UsageError('no')).exit, 2)
  assert.equal(reportOf(new Error('no')).exit, 1)
  assert.equal(reportOf('no').exit, 1)
})
