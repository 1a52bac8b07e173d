export const shellQuote = (word: string): string => (/^[\w./:=,-]+$/.test(word) ? word : `'${word}'`)
