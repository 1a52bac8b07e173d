import { tokenTextOf } from '@rollcall/identity/node'
import type { Token } from './http/with-token.ts'

/** Returns the token in ROLLCALL_TOKEN, or else the last one in the file ROLLCALL_TOKEN_FILE. The file is read for each request. */
export const environmentToken = (): { readonly token?: Token } => {
  const [token, file] = [process.env.ROLLCALL_TOKEN?.trim(), process.env.ROLLCALL_TOKEN_FILE?.trim()]
  if (token) return { token }
  return file ? { token: () => tokenTextOf(file).trim().split(/\s+/).at(-1) ?? '' } : {}
}
