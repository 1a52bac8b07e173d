/** The latest release. Its nodes, watchers and manual must work with this checkout. Of the earlier ones, only the data must. */
export const RELEASE = { version: '0.6.0', commit: 'eed2d81a' } as const
