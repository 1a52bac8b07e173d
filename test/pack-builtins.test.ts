import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withLazyBuiltins } from '../scripts/pack/builtins.ts'

test("each form of importing one of Node's modules means the same in the bundle, wherever it stands", async () => {
  const imports = 'import{join as a,\nsep}from"node:path";import b,{EOL}from"node:os";import*as c from"node:url";'
  const code = withLazyBuiltins(`export default[a("x"),typeof sep,b.EOL===EOL,c.URL===URL];${imports}`)
  assert.doesNotMatch(code, /import/)
  const { default: values } = await import(`data:text/javascript,${encodeURIComponent(code)}`)
  assert.deepEqual(values, ['x', 'string', true, true])
})
