/** Files in which `NEWEST` is the token that counts. */
export const [OLD, NEWEST] = ['a', 'b'].map((letter) => `rcc_${letter.repeat(43)}.shop.${'0'.repeat(72)}`)

export const TOKEN_FILES = [
  `\uFEFF${NEWEST}\r\n`,
  ...['', '\n', ' # old\n', ' # laptop (Ann)', ' # for the editor.', '\n# Zoë'].map((end) => `${OLD}${end}${NEWEST}\n`),
  ...['#', '# ', '# old-', '#---', '# old:', '# was ('].map((mark) => `${NEWEST}\n${mark}${OLD}\n`),
]
