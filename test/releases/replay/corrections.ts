/** Cases that a release accepted and that are refused or answered differently now. docs/compatibility.md tells users of each group. */
interface Difference {
  readonly reason: string
  readonly cases: readonly string[]
}

/** The earlier result was wrong. */
export const CORRECTIONS: readonly Difference[] = [
  {
    reason: 'Behind a proxy on the same machine, every caller is local and got the metrics without a token.',
    cases: ['GET /metrics'],
  },
  {
    reason: 'Every reader of the registry saw the credentials.',
    cases: [
      'POST /v1/entities | native register | {"entity_url":"https://user@agent.invalid"}',
      'POST /v1/entities | native register | {"entity_url":"https://user:secret@agent.invalid"}',
    ],
  },
  {
    reason: 'No client can connect to such a port.',
    cases: [
      'POST /v1/entities | native register | {"entity_url":"https://agent.invalid:0"}',
      'POST /v1/entities | native register | {"entity_url":"https://agent.invalid:99999"}',
    ],
  },
  {
    reason: 'Nobody can read or type a name without a visible character.',
    cases: ['POST /v1/entities | native register | {"name":"\\u200b"}'],
  },
  {
    reason: 'Names compare without case, so two entities of a developer answered to one name.',
    cases: ['POST /v1/entities | native register | of dev-ada | {"name":"Weather"}'],
  },
  {
    reason: "Zynd's signatures cover no time, so whoever saw one could repeat it against a later native record.",
    cases: [
      'PUT /v1/entities/<id:native-first> | bearer native-first | {"summary":"other form"}',
      'DELETE /v1/entities/<id:native-first> | bearer native-first <id:native-first>',
    ],
  },
]

/** Parts of the recorded results of tools that were wrong. The rest of such a result must stay as it was. */
export const CORRECTED_CONTENTS: readonly {
  readonly reason: string
  readonly release: string
  readonly wrong: RegExp
}[] = [
  {
    reason: 'Notes of rollcall stood behind the content of the server, so a script could not parse its texts.',
    release: '0.4.0',
    wrong: /,\{"text":"(?:rollcall|The schema of the arguments): (?:[^"\\]|\\.)*","type":"text"\}/g,
  },
]

/** The earlier result was right, so these break the promise. Add none: repair the new one instead. */
export const KNOWN_BREAKS: readonly Difference[] = [
  {
    reason: 'Nodes of the later releases reject such an entry, so accepting it needs a feature.',
    cases: [
      'POST /v1/entities | native register | {"capability_summary":{"text":"<text:10000>"}}',
      'POST /v1/entities | native register | {"capability_summary":{"text":"<text:50000>"}}',
      'PUT /v1/entities/<id:silent> | native update silent | {"entity_id":"<id:silent>","entity_pricing":{"text":"<text:40000>"}}',
      'PUT /v1/entities/<id:zynd-first> | native update zynd-first | {"entity_id":"<id:zynd-first>","summary":"other form"}',
    ],
  },
  {
    reason:
      'Clients of 0.2.0 learn from the refusal that their tools are too large, and links limit the names of tools.',
    cases: [
      'POST /v1/entities | native register | {"tools":<tools:1001>}',
      'POST /v1/entities | native register | {"tools":[{"name":"<text:513>"}]}',
      'PUT /v1/entities/<id:beyond> | native update beyond | {"entity_id":"<id:beyond>","tools":[{"name":"<text:513>"}]}',
    ],
  },
  {
    reason: 'Such an object names a content, and nodes hold a record only together with its contents.',
    cases: [
      'POST /v1/entities | native register | {"instructions":{"content_sha256":"unknown"}}',
      'POST /v1/entities | native register | {"server_json":{"content_sha256":"438ead6485e7509051cd9c5d64ac6897c984a95c68ff8b8fe79a55e15ec0720d","bytes":59}}',
    ],
  },
  {
    reason: 'The entity would be listed outside its service, and a secret sent in place of the proof would be stored.',
    cases: [
      'POST /v1/entities | native register | {"service_proof":"yes"}',
      'POST /v1/entities | native register | {"service_proof":{"name":"shop"}}',
      'POST /v1/entities | zynd | {"service_proof":"yes"}',
      'PUT /v1/entities/<id:beyond> | native update beyond | {"entity_id":"<id:beyond>","summary":"second","service_proof":"yes"}',
    ],
  },
]
