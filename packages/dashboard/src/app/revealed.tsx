/** Shows the characters of a text that a model reads and a person does not see. */

/** Runs of characters that show as nothing or as a plain space. */
const INVISIBLE = /((?:(?![ \n])[\p{Default_Ignorable_Code_Point}\p{Cc}\p{Cf}\p{Co}\p{Cs}\p{Z}\u2800])+)/u
/** Tag characters mirror ASCII, and can hide whole sentences. */
const TAGS_OR_OTHER = /([\u{e0020}-\u{e007e}]+)|./gsu

const codeOf = (char: string): number => char.codePointAt(0) ?? 0

const spelled = (run: string): string =>
  run.replace(TAGS_OR_OTHER, (char, tags?: string) =>
    tags === undefined
      ? `⟨U+${codeOf(char).toString(16).toUpperCase().padStart(4, '0')}⟩`
      : `⟨hidden: ${[...tags].map((tag) => String.fromCharCode(codeOf(tag) - 0xe0000)).join('')}⟩`,
  )

export const Revealed = ({ text }: { text: string }) => (
  <>
    {text.split(INVISIBLE).map((part, at) =>
      at % 2 === 0 ? (
        part
      ) : (
        <span key={at} class="invisible" title="Invisible characters">
          {spelled(part)}
        </span>
      ),
    )}
  </>
)
