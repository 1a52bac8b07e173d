import { setFlagsFromString } from 'node:v8'

setFlagsFromString('--allow-natives-syntax')

/**
 * Returns true if V8 stores these objects with one hidden class. A class per object needs about 350 bytes, often more than the
 * object itself.
 */
export const shareHiddenClass: (a: unknown, b: unknown) => boolean = (a, b) => compare(a, b) === true

const compare = new Function('a', 'b', 'return %HaveSameMap(a, b)')
