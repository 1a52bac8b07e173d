import type { RollcallError } from '../errors.ts'

/** Returns true if the caller may not read. A private registry answers look-ups by id with 404, and names the missing scope. */
export const isDenial = ({ code, details }: RollcallError): boolean =>
  code === 'unauthenticated' || code === 'forbidden' || details?.scope !== undefined
