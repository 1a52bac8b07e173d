import { useState } from 'preact/hooks'

/** Shows the first `chars` characters of a longer text, and the rest after a click. */
export const LongText = ({ text, chars }: { text: string; chars: number }) => {
  const [isWhole, setIsWhole] = useState(false)
  if (text.length <= 1.2 * chars) return <>{text}</>
  const end = new Intl.Segmenter('en').segment(text).containing(chars)?.index ?? chars
  return (
    <>
      {isWhole ? text : `${text.slice(0, end).trimEnd()}…`}{' '}
      <button type="button" class="unfold" aria-expanded={isWhole} onClick={() => setIsWhole(!isWhole)}>
        {isWhole ? 'less' : 'more'}
      </button>
    </>
  )
}
