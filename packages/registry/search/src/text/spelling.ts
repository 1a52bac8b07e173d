/** Longest word that can be compared: one bit of a number for each letter. */
export const COMPARED_CHARS_MAX = 32

/**
 * Returns a function that counts the typing mistakes between `word` and another one: letters added, omitted, replaced or swapped
 * (optimal string alignment distance). It computes a whole column of the table of distances at once, as the bits of a few numbers
 * (H. Hyyrö, "A bit-vector algorithm for computing Levenshtein and Damerau edit distances", 2003).
 */
export const mistakesFrom = (word: string): ((other: string) => number) => {
  const placesOf = new Map<number, number>()
  for (let i = 0; i < word.length; i += 1) {
    const letter = word.charCodeAt(i)
    placesOf.set(letter, (placesOf.get(letter) ?? 0) | (1 << i))
  }
  const last = 1 << (word.length - 1)
  return (other) => {
    // Places where the distance in a column is greater, or less, than in the place above.
    let [greater, less] = [-1, 0]
    let [diagonal, placesBefore] = [0, 0]
    let distance = word.length
    for (let i = 0; i < other.length; i += 1) {
      const places = placesOf.get(other.charCodeAt(i)) ?? 0
      const swapped = ((~diagonal & places) << 1) & placesBefore
      diagonal = (((places & greater) + greater) ^ greater) | places | less | swapped
      const rises = less | ~(diagonal | greater)
      const falls = diagonal & greater
      if ((rises & last) !== 0) distance += 1
      if ((falls & last) !== 0) distance -= 1
      const shifted = (rises << 1) | 1
      greater = (falls << 1) | ~(diagonal | shifted)
      less = shifted & diagonal
      placesBefore = places
    }
    return distance
  }
}
