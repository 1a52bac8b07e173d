/** The address of the node. A proxy can serve it under a path prefix; this module is one level below that. */
const root = new URL('..', import.meta.url)

/** Empty, or the prefix without a trailing slash. */
export const PREFIX: string = root.pathname.replace(/\/+$/, '')
export const NODE_URL: string = root.origin + PREFIX
