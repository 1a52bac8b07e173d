/**
 * Limits of this package. They bound the work per document and query. All nodes need the same values, because the values change
 * the results (F1).
 */

/** Code points of a token. Longer tokens are cut. */
export const TOKEN_CODE_POINTS_MAX = 40

/** UTF-16 units of one value (a name, a tag, a summary, a query). Fits the longest summary in any script. */
export const VALUE_CHARS_MAX = 8192
/** Tags of one document, or values of one filter. */
export const TAGS_MAX = 128
/** Characters of one tag, category, handle or FQAN. */
export const LABEL_CHARS_MAX = 256

/** Words of a query that are looked up. Of more, the rarest count. */
export const QUERY_WORDS_MAX = 64
/** Words of a query that may be split or corrected. */
export const QUERY_INEXACT_MAX = 16
/** Distinct skill words of a query. */
export const QUERY_SKILLS_MAX = 16

/** Maximum `offset + limit` of one query, all of which the ranking keeps. Cursors lead further. */
export const PAGE_DEPTH_MAX = 5_000
/** Characters of a cursor. */
export const CURSOR_CHARS_MAX = 2048
