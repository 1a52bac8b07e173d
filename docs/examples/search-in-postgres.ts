// Keeps a copy of a registry in PostgreSQL, for queries that a node does not answer, or for more entities than a node can hold.

import postgres from 'postgres'
import { type Entity, RollcallClient, RollcallError } from 'rollcall/client'

const registry = new RollcallClient({ registries: ['http://127.0.0.1:8081', 'http://127.0.0.1:8082'] })
// Reads PGHOST, PGDATABASE, PGUSER and PGPASSWORD.
const sql = postgres({ onnotice: () => {} })

await sql`create table if not exists entity (
  id text primary key,
  status text not null,
  record jsonb not null,
  copied_at timestamptz not null default now(),
  words tsvector generated always as (to_tsvector('english',
    (record->>'name') || ' ' || (record->>'summary') || ' ' || (record->>'tags'))) stored)`
await sql`create index if not exists entity_words on entity using gin (words)`
await sql`create table if not exists feed (cursor text not null)`

const save = (entity: Entity) => sql`
  insert into entity (id, status, record)
  values (${entity.entity_id}, ${entity.status}, ${sql.json(entity as postgres.JSONValue)})
  on conflict (id) do update set status = excluded.status, record = excluded.record, copied_at = now()`

/** Copies the current state of one entity, so that repeated events do no harm. */
const copy = async (id: string) => {
  try {
    await save(await registry.get(id))
  } catch (error) {
    if (!(error instanceof RollcallError) || error.http !== 404) throw error
    await sql`delete from entity where id = ${id}`
  }
}

const copyAll = async () => {
  const [start] = await sql`select now()`
  for (let after = ''; ;) {
    const page = (await registry.read(`/v1/entities?limit=100&after=${after}`)) as { entities: Entity[] }
    for (const entity of page.entities) await save(entity)
    const last = page.entities.at(-1)
    if (last === undefined) break
    after = last.entity_id
  }
  // What was not copied now no longer exists.
  await sql`delete from entity where copied_at < ${start?.now}`
}

// The node answers an unknown cursor with the event `gap`, which asks for a complete copy.
const [saved] = await sql`select cursor from feed`
for await (const event of registry.watch({ since: saved?.cursor ?? '0-0' })) {
  if (event.type === 'gap') await copyAll()
  else if (event.entity_id !== undefined) await copy(event.entity_id)
  // Saved last: after a crash, the last event is applied again.
  await sql.begin(async (sql) => {
    await sql`delete from feed`
    await sql`insert into feed values (${event.cursor})`
  })
}
