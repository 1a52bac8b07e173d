/** What the clients for TypeScript and Python must both get through. */

/** How the first node fails, and whether the call may then go to the second. */
export const FAULTS = {
  'is not there': [undefined, true],
  'hangs from the start': [() => undefined, true, 'also when asked whether it is ready'],
  'refuses while it stops': [
    (response) => response.writeHead(503).end('{"error":"node_not_ready","ran":"no","request_id":"1"}'),
    true,
  ],
  'closes the connection': [(response) => response.destroy(), false],
  'breaks its answer off': [(response) => response.write('\n', () => response.destroy()), false],
  'ends its answer early': [(response) => response.end('{"progress":1}\n'), false],
  'is behind a proxy that fails': [(response) => response.writeHead(503).end('upstream reset'), false],
  'says that the call may have run': [
    (response) => response.writeHead(503).end('{"error":"overloaded","ran":"maybe","request_id":"1"}'),
    false,
  ],
}
