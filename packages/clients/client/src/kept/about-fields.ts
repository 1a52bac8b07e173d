import type { Refusal } from '../session/events.ts'

const CODES = new Set(['validation_failed', 'payload_too_large', 'quota_exceeded', 'conflict_duplicate_name'])

/** Returns true for a refusal that every node would repeat for the same fields. */
export const isAboutFields = ({ code }: Refusal): boolean => CODES.has(code)
