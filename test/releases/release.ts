/** The latest release. Its nodes, watchers and manual must work with this checkout. Of the earlier ones, only the data must. */
export const RELEASE = { version: '0.5.0', commit: '0d8a0598' } as const
