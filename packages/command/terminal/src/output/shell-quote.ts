/** Writes commands that a person can paste: into PowerShell on Windows, and into a POSIX shell elsewhere. */

/** PowerShell reads `a,b` as a list, splits `-a.b`, and keeps `--` from a script such as `npx.ps1`. */
const PLAIN_IN_POWERSHELL = /^(?!--$|-[^-]*[.:])[\w./\\:=-]+$/

/** PowerShell also takes typographic apostrophes as quotes. */
const powerShellText = (text: string): string => `'${text.replace(/['‘’‚‛]/g, '$&$&')}'`

export const shellQuote = (word: string): string => {
  if (process.platform === 'win32') return PLAIN_IN_POWERSHELL.test(word) ? word : powerShellText(word)
  return /^[\w./:=,%-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`
}

/** Returns a line that runs `command` with these environment variables. */
export const withVariables = (variables: Readonly<Record<string, string>>, command: string): string => {
  const assign = ([name, value]: [string, string]): string =>
    process.platform === 'win32' ? `$env:${name}=${powerShellText(value)};` : `${name}=${shellQuote(value)}`
  return [...Object.entries(variables).map(assign), command].join(' ')
}
