import { isJsonObject, type Json } from '@rollcall/protocol'

/** Returns a text that is equal for two values of a field exactly if they mean the same. */
export const comparableText = (field: string, value: Json | undefined): string => {
  // Nodes omit unset fields.
  if (isUnset(value)) return ''
  if (field !== 'tools' || !Array.isArray(value)) return JSON.stringify(sorted(value))
  // Servers need not list their tools in a stable order.
  const tools = (value as readonly Json[]).map((tool) => JSON.stringify(sorted(tool)))
  return `[${tools.sort().join()}]`
}

const isUnset = (value: Json | undefined): boolean =>
  value === undefined ||
  value === null ||
  value === '' ||
  (typeof value === 'object' && Object.keys(value).length === 0)

const sorted = (value: Json | undefined): Json | undefined => {
  if (Array.isArray(value)) return (value as readonly Json[]).map((item) => sorted(item) ?? null)
  if (!isJsonObject(value)) return value
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, member]) => [key, sorted(member)]),
  )
}
