/** The part of docs/settings.md on how values, paths and files may be written. */
export const SPELLINGS = `## Spellings

These work in the file, in variables and in \`--set\`. In TOML, all but numbers, \`true\` and \`false\` need quotes.

| kind           | accepted                                                                         | refused as ambiguous |
| -------------- | -------------------------------------------------------------------------------- | -------------------- |
| switch         | \`true\`, \`yes\`, \`on\`, \`1\`; \`false\`, \`no\`, \`off\`, \`0\`; in any case                 |                      |
| choice         | any case: \`INFO\`, \`Token\`                                                        |                      |
| number         | \`100000\`, \`100_000\`, \`1e5\`                                                       | \`10,000\`             |
| time           | a number in the unit of the name, or \`500ms\`, \`30s\`, \`5m\`, \`1h30m\`               |                      |
| size           | bytes, or \`64KiB\`, \`32MiB\`, \`1GiB\`                                               | \`64MB\`               |
| list           | an array, or a text with commas or spaces                                        |                      |
| listen address | \`HOST:PORT\`, \`[::1]:8080\`, \`http://HOST:PORT\`                                    | \`8080\`, \`:8080\`      |
| mesh address   | a multiaddr, \`HOST:PORT\`, \`ws://HOST:PORT\`, \`wss://HOST\`                         | \`http://HOST:PORT\`   |
| URL, origin    | with or without a final slash; \`HOST:PORT\` means http, or https for 443 and 8443 | \`example.org\`        |

Quotes around a value, as \`docker run --env-file\` leaves them, are ignored. A URL with a password is refused.

### Paths

\`~\` is the home directory in every path. A path with a control character, a stray quote or an environment variable such as \`$HOME\` is
refused. Write Windows paths in single quotes in TOML: in \`"C:\\rollcall"\`, \`\\r\` is a control character.

### Variables

An unknown environment variable that starts with a section, such as \`ROLLCALL_HTTP_PORT\`, stops the node. Any other unknown
\`ROLLCALL_\` variable causes a warning with the nearest name. Commands print warnings to standard error, except with
\`--json\`; \`rollcall node check --json\` returns them as \`warnings\`. The variables that Kubernetes and Docker set for
services are ignored.

### Files

Text files may be UTF-8, or UTF-16 with a byte order mark, with any line ends. Node keys and cluster keys are 32 bytes, not text. The files that a
node reads may have 4 MiB; backups and the files of issuers have no limit. In the file of admin tokens, \`#\` starts a comment.`
