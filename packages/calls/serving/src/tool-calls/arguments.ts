/** Finds out whether the error of a tool may be about its arguments. Many servers do not say what they expected. */
import { createContext, Script } from 'node:vm'
import { CfWorkerJsonSchemaValidator } from '@modelcontextprotocol/client/validators/cf-worker'
import type { Json, JsonObject } from '@rollcall/protocol'

/** These keywords can take hours for some arguments, and would stop all heartbeats. Only a script can be interrupted. */
const MAY_BE_SLOW = /"(?:pattern|patternProperties|format|uniqueItems|\$\w*[rR]ef)":/
const LIMIT_MS = 100
const script = new Script('validate()')
const context = createContext({})
const validators = new CfWorkerJsonSchemaValidator()

/** Returns true also for a schema that cannot be applied, or not in time. */
export const fitsSchema = (schema: Json, values: JsonObject): boolean => {
  context.validate = () => validators.getValidator(schema as never)(values).valid
  try {
    const mayBeSlow = MAY_BE_SLOW.test(JSON.stringify(schema))
    return script.runInContext(context, mayBeSlow ? { timeout: LIMIT_MS } : {})
  } catch {
    return true
  } finally {
    context.validate = undefined
  }
}
