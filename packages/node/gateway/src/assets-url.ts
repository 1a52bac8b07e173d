/**
 * The folder `assets` of this package. Declared directly in `src`, at the same depth as the bundle of the published package,
 * so that one relative path holds in both.
 */
export const ASSETS_URL: URL = new URL('../assets/', import.meta.url)
