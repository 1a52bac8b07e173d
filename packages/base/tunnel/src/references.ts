/** URLs in the headers of an answer (R4). */
import type { OutgoingHttpHeaders } from 'node:http'

/** The first group is the text before a URL, and the second one the URL. A match without them is skipped. */
const REFERENCES = Object.entries({
  location: /^()(.+)/,
  'content-location': /^()(.+)/,
  refresh: /^([\d.]+ *[;,] *(?:url *= *)?["']?)([^"']+)/i,
  link: /"(?:[^"\\]|\\.)*"?|(<)([^>]*)/g,
})

/** Replaces each URL in place. */
export const mapReferences = (headers: OutgoingHttpHeaders, map: (reference: string) => string): void => {
  for (const [name, pattern] of REFERENCES) {
    const value = headers[name]
    if (typeof value !== 'string') continue
    headers[name] = value.replace(pattern, (all, before: string, url?: string) => (url ? before + map(url) : all))
  }
}
