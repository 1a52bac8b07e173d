/** Inputs that the clients for TypeScript and Python must read alike. */

/** The text, and the first registry in it. */
export const REGISTRIES: readonly (readonly [string, string])[] = [
  ['localhost:8081', 'http://localhost:8081'],
  [' http://a.test:8081//\r\n', 'http://a.test:8081'],
  ['HTTP://a.test/registry/', 'http://a.test/registry'],
  [',a.test:8081, http://b.test,', 'http://a.test:8081'],
  ['[::1]:8081/registry', 'http://[::1]:8081/registry'],
]

/** The text, and a part of the message. */
export const INVALID_REGISTRIES: readonly (readonly [string, string])[] = [
  ['http://ada:made-up@a.test', 'password'],
  ['ada:made-up,word@a.test:8081', 'password'],
  ['http://ada:made-up/word@a.test', 'password'],
  ['http://127.0.0.1:$PORT', 'port'],
  ['http://::1:8081', 'brackets'],
  ['ftp://a.test', 'http://'],
  ['http://a.test/?x=1', '?'],
]

/** The URL, NO_PROXY, and whether the connection is direct. */
export const BYPASSED: readonly (readonly [string, string, boolean])[] = [
  ['http://a.corp.test', '', false],
  ['http://a.corp.test', '*', true],
  ['http://a.corp.test', 'other.test, CORP.test,', true],
  ['http://corp.test', '.corp.test', true],
  ['http://a.corp.test', '*.corp.test', true],
  ['http://acorp.test', 'corp.test', false],
  ['http://corp.test', 'corp.test:80', true],
  ['http://corp.test:8081', 'corp.test:80', false],
  ['http://192.0.2.77:8081', '192.0.2.64/26', true],
  ['http://192.0.2.7', '192.0.2.64/26 192.0.2.70', false],
  ['http://[2001:db8::1]:8081', '2001:db8::/32', true],
  ['http://[2001:db8::1]:8081', '[2001:db8::1]:8081', true],
  ['http://localhost:8081', '', true],
  ['http://127.0.0.2:8081', '', true],
  ['http://[::1]:8081', '', true],
  ['http://127.0.0.1:8081', '<-loopback>', false],
]
