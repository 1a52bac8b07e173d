/**
 * Adds new settings, flags, routes, JSON members, metrics and client exports to test/surface.txt. It removes none.
 *
 *   npm run surface
 */
import { writeFileSync } from 'node:fs'
import { currentSurface, RECORD_FILE, recordedSurface } from './surface/surface.ts'

const recorded = recordedSurface()
const names = [...new Set([...recorded, ...(await currentSurface())])].sort()
writeFileSync(RECORD_FILE, `${names.join('\n')}\n`)
console.log(`recorded ${names.length - recorded.length} new names, ${names.length} in all`)
